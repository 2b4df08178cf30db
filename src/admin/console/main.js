// Starts the console: the login page, or the shell around the page that the address names.
import './style.css';
import './kit/kit.css';
import './shell/shell.css';
import { html } from 'htm/preact';
import { render } from 'preact';
import { logIn, loginMessage, noteActivity, resume, session } from './api.js';
import { toast, Toasts } from './kit/toasts.js';
import { Login } from './shell/login.js';
import { Shell } from './shell/shell.js';

// A link from 'tandemqctl console' ends with #CODE, whereas the pages begin with #/.
async function useCodeOfLink() {
  const code = location.hash.slice(1);
  if (!code || code.startsWith('/')) return;
  history.replaceState(null, '', '#/');
  await logIn({ code }).catch((error) => {
    if (session.value) toast(error.message, 'bad');
    else loginMessage.value = error.message;
  });
}

const App = () => html`${session.value ? html`<${Shell} />` : html`<${Login} />`}<${Toasts} />`;

for (const input of ['pointerdown', 'click', 'keydown', 'wheel']) {
  addEventListener(input, noteActivity, { capture: true, passive: true });
}
addEventListener('hashchange', useCodeOfLink);
await useCodeOfLink();
if (!session.value) await resume();
render(html`<${App} />`, document.body);
