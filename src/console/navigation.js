// The pages, in the order of the sidebar. `path` is the first part of a page's address, `icon` is
// in kit/icons.js, and `role` is the lowest role that sees the page.
import { Accounts } from './pages/accounts.js';
import { Alerts } from './pages/alerts.js';
import { Backups } from './pages/backups.js';
import { Bridges } from './pages/bridges.js';
import { Certificates } from './pages/certificates.js';
import { Devices } from './pages/devices.js';
import { Overview } from './pages/overview.js';
import { Problems } from './pages/problems.js';
import { AccessRules } from './pages/rules.js';
import { Settings } from './pages/settings.js';
import { Sinks } from './pages/sinks.js';
import { Sparkplug } from './pages/sparkplug.js';
import { Timeline } from './pages/timeline.js';
import { Topics } from './pages/topics.js';
import { Users } from './pages/users.js';

export const NAVIGATION = [
  { group: '', pages: [
    { path: '', title: 'Overview', icon: 'overview', role: 'viewer', page: Overview },
    { path: 'problems', title: 'Problems', icon: 'problems', role: 'viewer', page: Problems },
    { path: 'timeline', title: 'Timeline', icon: 'history', role: 'viewer', page: Timeline },
  ] },
  { group: 'Traffic', pages: [
    { path: 'devices', title: 'Devices', icon: 'devices', role: 'viewer', page: Devices },
    { path: 'topics', title: 'Topics', icon: 'topics', role: 'viewer', page: Topics },
    { path: 'sparkplug', title: 'Sparkplug', icon: 'sparkplug', role: 'viewer', page: Sparkplug },
  ] },
  { group: 'Access', pages: [
    { path: 'users', title: 'Users', icon: 'users', role: 'admin', page: Users },
    { path: 'rules', title: 'Access rules', icon: 'rules', role: 'admin', page: AccessRules },
  ] },
  { group: 'Integration', pages: [
    { path: 'bridges', title: 'Bridges', icon: 'bridges', role: 'viewer', page: Bridges },
    { path: 'sinks', title: 'Sinks', icon: 'sinks', role: 'viewer', page: Sinks },
  ] },
  { group: 'Administration', pages: [
    { path: 'certificates', title: 'Certificates', icon: 'certificates', role: 'viewer', page: Certificates },
    { path: 'settings', title: 'Settings', icon: 'settings', role: 'admin', page: Settings },
    { path: 'backups', title: 'Backups', icon: 'backups', role: 'admin', page: Backups },
    { path: 'alerts', title: 'Alerts', icon: 'alerts', role: 'operator', page: Alerts },
    { path: 'accounts', title: 'Accounts', icon: 'accounts', role: 'admin', page: Accounts },
  ] },
];
