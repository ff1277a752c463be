import { render } from 'preact';
import { App } from './app.tsx';
import { startSession } from './session/login.ts';

render(<App />, document.getElementById('app') ?? document.body);
void startSession();
// A link that is pasted into an open tab changes only the fragment.
addEventListener('hashchange', () => void startSession());
