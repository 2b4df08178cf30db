// The account menu: the role, the theme, a new password, and signing out.
import { logOut, resume } from '../api.js';
import {
  Button, Field, Segments, capital, formDialog, harmless, html, request, session, toast, useRef,
} from '../kit.js';
import { discardDrafts } from '../kit/hooks.js';
import { setTheme, theme } from '../kit/theme.js';

const RIGHTS = {
  viewer: 'may look, but sees no payloads', operator: 'may act, but not configure', admin: 'may change everything',
};
const THEMES = [['light', 'Light'], ['dark', 'Dark'], ['system', 'System']];

const changePassword = () => formDialog({
  title: 'Change your password', submit: 'Change password',
  fields: html`
    <${Field} name="old" label="Current password" type="password" autocomplete="current-password" required />
    <${Field} name="next" label="New password" type="password" autocomplete="new-password" required />
    <${Field} name="again" label="Repeat the new password" type="password" autocomplete="new-password" required />`,
  onSubmit: async ({ old, next, again }) => {
    if (next !== again) throw new Error('The two new passwords differ.');
    await request('password', { old, new: next });
    await resume();  // A request with the old cookie may have been refused meanwhile.
    toast('Your password has been changed.');
  },
});

async function signOut() {
  if (session.value.sso) location.assign('/oauth2/sign_out');
  else await logOut();
  discardDrafts();
}

export function Account() {
  const menu = useRef(null);
  const { user = '', role = '', account, sso } = session.value ?? {};
  const name = harmless(user);
  return html`<button class="avatar" popovertarget="account" aria-label=${`Account: ${name}`}>
      ${[...name][0]?.toUpperCase()}</button>
    <div id="account" class="popup account" popover="auto" ref=${menu}>
      <div><strong>${name}</strong><p class="muted small">${capital(role)}: ${RIGHTS[role]}</p>
        ${!account && html`<p class="muted small">Signed in with ${sso ? 'single sign-on' : 'a one-time link'}</p>`}</div>
      <div><${Segments} label="Theme" options=${THEMES} value=${theme.value} onInput=${setTheme} /></div>
      ${account && html`<${Button} quiet icon="key" onClick=${() => { menu.current.hidePopover(); changePassword(); }}>
        Change password<//>`}
      <${Button} quiet icon="leave" onClick=${signOut}>Sign out<//>
    </div>`;
}
