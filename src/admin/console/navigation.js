// The pages, in the order of the sidebar. `path` is the first part of a page's address, `icon` is
// in kit/icons.js, and `role` is the lowest role that sees the page.
// Pages import this list to link to each other, so their components are in shell/views.js.
export const NAVIGATION = [
  { group: '', pages: [
    { path: '', title: 'Overview', icon: 'overview', role: 'viewer' },
    { path: 'problems', title: 'Problems', icon: 'problems', role: 'viewer' },
    { path: 'timeline', title: 'Timeline', icon: 'history', role: 'viewer' },
  ] },
  { group: 'Traffic', pages: [
    { path: 'devices', title: 'Devices', icon: 'devices', role: 'viewer' },
    { path: 'topics', title: 'Topics', icon: 'topics', role: 'viewer' },
    { path: 'sparkplug', title: 'Sparkplug', icon: 'sparkplug', role: 'viewer' },
  ] },
  { group: 'Access', pages: [
    { path: 'users', title: 'Users', icon: 'users', role: 'admin' },
    { path: 'rules', title: 'Access rules', icon: 'rules', role: 'admin' },
  ] },
  { group: 'Integration', pages: [
    { path: 'bridges', title: 'Bridges', icon: 'bridges', role: 'viewer' },
    { path: 'sinks', title: 'Sinks', icon: 'sinks', role: 'viewer' },
  ] },
  { group: 'Administration', pages: [
    { path: 'certificates', title: 'Certificates', icon: 'certificates', role: 'viewer' },
    { path: 'settings', title: 'Settings', icon: 'settings', role: 'admin' },
    { path: 'backups', title: 'Backups', icon: 'backups', role: 'admin' },
    { path: 'alerts', title: 'Alerts', icon: 'alerts', role: 'operator' },
    { path: 'accounts', title: 'Accounts', icon: 'accounts', role: 'admin' },
  ] },
];
