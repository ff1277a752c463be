// What a user has typed into the Compose file's editor. It stays in this tab only, since a file can hold passwords.

/** Longer texts cannot be deployed from the dashboard, and may not fit into the browser's storage. */
const TEXT_LENGTH_MAX = 500_000;

export interface Draft {
  readonly stack: string;
  readonly text: string;
  /** The stack's newest revision when the user began to type. */
  readonly baseNumber: number;
}

/** `page` is the stack that is being edited, or empty for a new one. */
export function readDraft(page: string): Draft | undefined {
  const json = sessionStorage.getItem(`draft:${page}`);
  return json === null ? undefined : (JSON.parse(json) as Draft);
}

export function saveDraft(page: string, draft: Draft | undefined): void {
  if (draft === undefined) sessionStorage.removeItem(`draft:${page}`);
  else if (draft.text.length <= TEXT_LENGTH_MAX) sessionStorage.setItem(`draft:${page}`, JSON.stringify(draft));
}
