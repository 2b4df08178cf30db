// The component of each page, by its `path` in navigation.js.
import { Accounts } from '../pages/accounts.js';
import { Alerts } from '../pages/alerts.js';
import { Backups } from '../pages/backups.js';
import { Bridges } from '../pages/bridges.js';
import { Certificates } from '../pages/certificates.js';
import { Devices } from '../pages/devices.js';
import { Overview } from '../pages/overview.js';
import { Problems } from '../pages/problems.js';
import { AccessRules } from '../pages/rules.js';
import { Settings } from '../pages/settings.js';
import { Sinks } from '../pages/sinks.js';
import { Sparkplug } from '../pages/sparkplug.js';
import { Timeline } from '../pages/timeline.js';
import { Topics } from '../pages/topics.js';
import { Users } from '../pages/users.js';

export const VIEWS = {
  '': Overview,
  problems: Problems,
  timeline: Timeline,
  devices: Devices,
  topics: Topics,
  sparkplug: Sparkplug,
  users: Users,
  rules: AccessRules,
  bridges: Bridges,
  sinks: Sinks,
  certificates: Certificates,
  settings: Settings,
  backups: Backups,
  alerts: Alerts,
  accounts: Accounts,
};
