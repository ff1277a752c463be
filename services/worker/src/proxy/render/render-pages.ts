// The pages of routes in maintenance. HAProxy reads each from a file when it starts, and sends it unchanged.
import { compareText } from '@skep/base';
import type { CheckedPlan } from '../checked-plan.ts';

const RETRY_AFTER_SECONDS = 60;

const DEFAULT_PAGE = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Down for maintenance</title>
<body style="font-family: system-ui, sans-serif; margin: 20vh 1em; text-align: center">
<h1>Down for maintenance</h1>
<p>Please try again later.</p>
</body>
</html>
`;

/** The content of each page in use, by the name of its file. */
export function renderPageFiles(plan: CheckedPlan): ReadonlyMap<string, string> {
  return new Map(pagesOf(plan).map(([digest, page]) => [pageFileOf(digest), page || DEFAULT_PAGE]));
}

/** For each page in use, a rule that answers with it if txn.page has its digest. */
export function pageRules(plan: CheckedPlan): string[] {
  return pagesOf(plan).map(
    ([digest]) =>
      `return status 503 content-type "text/html; charset=utf-8" file ${pageFileOf(digest)} ` +
      `hdr retry-after ${RETRY_AFTER_SECONDS} hdr cache-control no-store if { var(txn.page) -m str ${digest} }`,
  );
}

/** Sorted, so that the order of the routes causes no reload. */
function pagesOf({ routes }: CheckedPlan): [digest: string, page: string][] {
  const pages = new Map(routes.flatMap(({ maintenance: one }) => (one ? [[one.pageDigest, one.page]] : [])));
  return [...pages].sort(([a], [b]) => compareText(a, b));
}

function pageFileOf(digest: string): string {
  return `page-${digest}.html`;
}
