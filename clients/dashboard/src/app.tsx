import { BASE_PATH } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Link, Route, Router, Switch, useLocation } from 'wouter-preact';
import { formatTime } from './components/format.ts';
import { NotFound, Notice, Spinner } from './components/layout.tsx';
import { hasRole, isLoaded, staleness, user } from './session/cluster.ts';
import { linkRefusal, loggedOutReason, logOut } from './session/login.ts';
import { Audit } from './views/audit.tsx';
import { Deploy } from './views/deploy.tsx';
import { Events } from './views/events.tsx';
import { Files } from './views/files.tsx';
import { NodePage } from './views/node/node.tsx';
import { Nodes } from './views/node/nodes.tsx';
import { Overview } from './views/overview.tsx';
import { ProxyRoutes } from './views/routes.tsx';
import { ServicePage } from './views/service/service.tsx';
import { Services } from './views/service/services.tsx';
import { StackPage, Stacks } from './views/stacks.tsx';
import { TaskPage } from './views/task.tsx';
import { Users } from './views/users.tsx';
import { VolumePage } from './views/volume/volume.tsx';
import { Volumes } from './views/volume/volumes.tsx';

const THEME_KEY = 'skep-theme';

/** The navigation's entries: the link, the label, and a pattern for the paths that belong to the entry. */
const SECTIONS = [
  ['/', 'Overview', /^\/$/],
  ['/stacks', 'Stacks', /^\/(stacks|deploy)/],
  ['/services', 'Services', /^\/(services|tasks)/],
  ['/nodes', 'Nodes', /^\/nodes/],
  ['/volumes', 'Volumes', /^\/volumes/],
  ['/routes', 'Routes', /^\/routes/],
  ['/secrets', 'Secrets', /^\/(secrets|configs)/],
  ['/events', 'Events', /^\/events/],
  ['/users', 'Users', /^\/users/],
  ['/audit', 'Audit log', /^\/audit/],
] as const;
const ADMIN_SECTIONS: readonly string[] = ['/users', '/audit'];

export function App(): VNode {
  if (loggedOutReason.value !== undefined) return <LoggedOut reason={loggedOutReason.value} />;
  return (
    <Router base={BASE_PATH}>
      <div class="shell">
        <Sidebar />
        <main>
          <StaleBanner />
          <LinkRefusal />
          {isLoaded.value ? <Routes /> : <Spinner>Connecting to the cluster…</Spinner>}
        </main>
      </div>
    </Router>
  );
}

function Routes(): VNode {
  return (
    <Switch>
      <Route path="/" component={Overview} />
      <Route path="/stacks" component={Stacks} />
      <Route path="/stacks/:name/:tab?">{({ name, tab }) => <StackPage key={name} name={name} tab={tab} />}</Route>
      <Route path="/deploy" component={Deploy} />
      <Route path="/services" component={Services} />
      <Route path="/services/:id/:tab?">{({ id, tab }) => <ServicePage key={id} id={id} tab={tab} />}</Route>
      <Route path="/tasks/:id/:tab?">{({ id, tab }) => <TaskPage key={id} id={id} tab={tab} />}</Route>
      <Route path="/nodes" component={Nodes} />
      <Route path="/nodes/:id">{({ id }) => <NodePage key={id} reference={id} />}</Route>
      <Route path="/volumes" component={Volumes} />
      <Route path="/volumes/:name">{({ name }) => <VolumePage key={name} name={name} />}</Route>
      <Route path="/routes" component={ProxyRoutes} />
      <Route path="/secrets">{() => <Files kind="secret" />}</Route>
      <Route path="/configs">{() => <Files kind="config" />}</Route>
      <Route path="/users" component={Users} />
      <Route path="/events" component={Events} />
      <Route path="/audit" component={Audit} />
      <Route>
        <NotFound what="page" />
      </Route>
    </Switch>
  );
}

function Sidebar(): VNode {
  const [location] = useLocation();
  const [theme, setTheme] = useState(localStorage.getItem(THEME_KEY) ?? 'system');
  useEffect(() => {
    localStorage.setItem(THEME_KEY, theme);
    document.documentElement.dataset['theme'] = theme;
  }, [theme]);
  const caller = user.value;
  return (
    <aside>
      <span class="brand">Skep</span>
      <nav aria-label="Main">
        {SECTIONS.filter(([href]) => !ADMIN_SECTIONS.includes(href) || hasRole('admin')).map(([href, label, paths]) => (
          <Link key={href} href={href} aria-current={paths.test(location) ? 'page' : undefined}>
            {label}
          </Link>
        ))}
      </nav>
      <div class="account">
        {caller && (
          <p>
            <strong>{caller.name}</strong>{' '}
            <span class="muted">
              {caller.role}
              {caller.stacks.length > 0 && ` of ${caller.stacks.join(', ')}`}
            </span>
          </p>
        )}
        <select aria-label="Theme" value={theme} onChange={(event) => setTheme(event.currentTarget.value)}>
          <option value="system">Auto</option>
          <option value="light">Light</option>
          <option value="dark">Dark</option>
        </select>
        <button type="button" onClick={() => void logOut()}>
          Log out
        </button>
      </div>
    </aside>
  );
}

function StaleBanner(): VNode | null {
  const stale = staleness.value;
  if (stale === undefined || !isLoaded.value) return null;
  return (
    <div class="stale">
      <Notice tone="warn">
        <strong>{stale.reason}</strong> This page shows stale data
        {stale.sinceAtMs > 0 && ` from ${formatTime(stale.sinceAtMs)}`}.
      </Notice>
    </div>
  );
}

/** Says why a login link was refused, until the user goes to another view. */
function LinkRefusal(): VNode | null {
  const [location] = useLocation();
  useEffect(() => () => void (linkRefusal.value = ''), [location]);
  if (linkRefusal.value === '' || user.value === undefined) return null;
  return (
    <Notice tone="warn">
      {linkRefusal.value} You are still logged in as {user.value.name}.
    </Notice>
  );
}

function LoggedOut({ reason }: { readonly reason: string }): VNode {
  return (
    <main class="card login">
      <span class="brand">Skep</span>
      <h1>Log in with a link</h1>
      {reason !== '' && <Notice tone="warn">{reason}</Notice>}
      <p>Run this on a manager, or wherever you have a context, and open the link that it prints.</p>
      <pre>swarmctl dashboard</pre>
    </main>
  );
}
