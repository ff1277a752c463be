import { chromiumOn, type LabHost } from '@skep/testing';
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core';
import { afterAll, afterEach, expect } from 'vitest';

/** With this set to a directory, the tests save a screenshot of each view there. */
const SCREENSHOTS = process.env['SKEP_SCREENSHOTS'];
const DESKTOP = { width: 1280, height: 800 };
export const PHONE = { width: 390, height: 720 };
const VARIANTS = [
  ['dark', 'dark', DESKTOP],
  ['light', 'light', DESKTOP],
  ['phone', 'light', PHONE],
] as const;

type Scope = Page | Locator;

interface DashboardBrowser {
  readonly launch: (host: LabHost, args?: string[]) => Promise<void>;
  /** Opens a login link in a browser profile of its own. */
  readonly open: (url: string, options?: BrowserContextOptions) => Promise<Page>;
  readonly see: (text: string | RegExp, on?: Scope) => Promise<void>;
  readonly link: (name: string, on?: Scope) => Locator;
  readonly button: (name: string, on?: Scope) => Locator;
  /** Goes there as a link does, which is much faster than loading the page again. */
  readonly visit: (path: string, on?: Page) => Promise<unknown>;
  /** Presses a button of the open dialog, and waits until that has closed. */
  readonly confirm: (name: string, on?: Page) => Promise<void>;
  readonly act: (name: string) => Promise<void>;
  /** The Compose file's editor, once it has replaced the plain text area. */
  readonly editor: (on?: Page) => Locator;
  /** In both themes, and at a phone's width. */
  readonly snapshot: (name: string, on?: Page) => Promise<void>;
  /** Takes a snapshot, and checks that the view fits a phone. */
  readonly look: (name: string) => Promise<void>;
}

/** Chromium for all tests of a file. The helpers work on `main()` unless they are given another page. */
export function browserForFile(main: () => Page): DashboardBrowser {
  let browser: Browser | undefined;
  /** Script errors, violations of the content security policy, and dialogs that injected markup would open. */
  const complaints: string[] = [];
  afterEach(() => expect(complaints.splice(0)).toEqual([]));
  afterAll(() => browser?.close());
  const button: DashboardBrowser['button'] = (name, on = main()) =>
    on.getByRole('button', { name, exact: true }).first();
  const confirm: DashboardBrowser['confirm'] = async (name, on = main()) => {
    await button(name, on.getByRole('dialog')).click();
    await on.getByRole('dialog').waitFor({ state: 'detached' });
  };
  const snapshot: DashboardBrowser['snapshot'] = async (name, on = main()) => {
    if (SCREENSHOTS === undefined) return;
    const original = on.viewportSize() ?? DESKTOP;
    for (const [variant, colorScheme, size] of VARIANTS) {
      await on.emulateMedia({ colorScheme });
      await on.setViewportSize(size);
      await on.evaluate(() => globalThis.scrollTo(0, 0));
      await on.screenshot({ path: `${SCREENSHOTS}/${name}-${variant}.png`, fullPage: true });
    }
    await on.setViewportSize(original);
  };
  return {
    button,
    confirm,
    launch: async (host, args = []) => {
      browser = await chromium.launch({ executablePath: chromiumOn(host), args });
    },
    open: async (url, options = {}) => {
      if (browser === undefined) throw new Error('The browser has not been launched.');
      const context = await browser.newContext({
        ignoreHTTPSErrors: true,
        viewport: DESKTOP,
        ...options,
      });
      context.setDefaultTimeout(60_000);
      const opened = await context.newPage();
      opened.on('pageerror', (error) => complaints.push(error.message));
      opened.on('dialog', (dialog) => complaints.push(`dialog: ${dialog.message()}`));
      opened.on(
        'console',
        (message) => /Content.Security.Policy|Trusted/.test(message.text()) && complaints.push(message.text()),
      );
      await opened.goto(url.trim());
      return opened;
    },
    see: (text, on = main()) => on.getByText(text).first().waitFor(),
    link: (name, on = main()) => on.getByRole('link', { name, exact: true }).first(),
    visit: (path, on = main()) =>
      on.evaluate((url) => globalThis.history.pushState(null, '', url), `/dashboard${path}`),
    editor: (on = main()) => on.locator('.cm-editor').getByRole('textbox', { name: 'Compose file' }),
    act: async (name) => {
      await button(name).click();
      await confirm(name);
    },
    snapshot,
    look: async (name) => {
      await snapshot(name);
      await main().setViewportSize(PHONE);
      expect(await main().evaluate(() => globalThis.document.documentElement.scrollWidth), name).toBe(PHONE.width);
      await main().setViewportSize(DESKTOP);
    },
  };
}

/** Makes one call on a socket of its own, as a changed page could. */
export function rawCall(on: Page, method: string, request: object): Promise<string> {
  return on.evaluate(
    (frame) =>
      new Promise<string>((resolve) => {
        const token = localStorage.getItem('skep-session');
        const socket = new WebSocket(`wss://${globalThis.location.host}/dashboard/api/socket`, ['skep.v1', token]);
        socket.onopen = () => socket.send(JSON.stringify(frame));
        socket.onmessage = ({ data }) => resolve(JSON.parse(data).error?.code ?? 'ok');
      }),
    { id: 1, method, request },
  );
}
