import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Notice } from './layout.tsx';

interface ActionProps {
  /** Of the button that opens the dialog, and of the one that confirms it. */
  readonly label: string;
  readonly title: string;
  readonly tone?: 'primary' | 'danger';
  /** The dialog's content. It is rendered only while the dialog is open. */
  readonly children: ComponentChildren;
  readonly run: (form: FormData) => Promise<unknown>;
}

/** A button for a change, which asks first and shows a refusal in its dialog. */
export function Action(props: ActionProps): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class={props.tone} onClick={() => setOpen(true)}>
        {props.label}
      </button>
      {isOpen && <Dialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

function Dialog({
  label,
  title,
  tone = 'primary',
  children,
  run,
  onClose,
}: ActionProps & { readonly onClose: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [state, setState] = useState<{ readonly isBusy?: boolean; readonly error?: string }>({});
  useEffect(() => dialog.current?.showModal(), []);
  const close = (): void => dialog.current?.close();
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (state.isBusy) return;
    setState({ isBusy: true });
    run(new FormData(event.currentTarget as HTMLFormElement)).then(close, ({ message }: Error) =>
      setState({ error: message }),
    );
  };
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <form onSubmit={submit}>
        <h2>{title}</h2>
        {children}
        {state.error !== undefined && <Notice tone="bad">{state.error}</Notice>}
        <div class="actions">
          <button type="button" onClick={close}>
            Cancel
          </button>
          <button type="submit" class={tone} aria-disabled={state.isBusy}>
            {label}
          </button>
        </div>
      </form>
    </dialog>
  );
}
