// The login page: an account's password, or a one-time code for recovery and the first account.
import { logIn, loginMessage } from '../api.js';
import { Button, Field, Form, Notice, html, useEffect, useState } from '../kit.js';
import { Logo } from '../kit/icons.js';

function submit(credentials) {
  loginMessage.value = '';
  return logIn(credentials);
}

const Password = () => html`<${Form} submit="Sign in" onSubmit=${submit}>
  <${Field} name="user" label="Account" autocomplete="username" required />
  <${Field} name="password" label="Password" type="password" autocomplete="current-password" required /><//>`;

// Accepts the whole link too.
const Code = () => html`
  <${Form} submit="Sign in" onSubmit=${({ code }) => submit({ code: code.trim().split('#').at(-1) })}>
    <p class="muted">Use a one-time link to create the first account, or to reset a forgotten password.
      ${' '}Run this on either machine:</p>
    <pre class="code">tandemqctl console</pre>
    <${Field} name="code" label="Link or code" hint="It works once, within five minutes." mono required /><//>`;

export function Login() {
  const [usesCode, setUsesCode] = useState(false);
  useEffect(() => {
    document.title = 'Sign in · tandemq';
    document.querySelector('input').focus();
  }, [usesCode]);
  return html`<main class="login"><${Logo} />
    <div class="card"><div class="card-body">
      <h1>${usesCode ? 'Sign in with a one-time link' : 'Sign in'}</h1>
      ${loginMessage.value && html`<${Notice} tone="bad">${loginMessage.value}<//>`}
      <${usesCode ? Code : Password} />
    </div></div>
    <p class="muted">${!usesCode && 'No account yet, or locked out?'}
      <${Button} quiet small onClick=${() => setUsesCode(!usesCode)}>
        ${usesCode ? 'Sign in with a password' : 'Use a one-time link'}<//></p></main>`;
}
