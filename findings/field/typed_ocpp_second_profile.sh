#!/bin/bash
# typed-ocpp 1.6.2 (npm) forgets the charging limit of one connector when another connector gets a limit. A connector
# that is limited to 2000 W then has 6000 W, the default of the package.
#
# Before ChargingManager stores a profile, it clears the one that the new profile replaces. It removes all other
# profiles of that purpose as well, whatever their connector and stack level. No error is raised. The README calls the
# class experimental, and says that it merges overlapping profiles.
# Expected before the test: connector 1 keeps its 2000 W.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts typed-ocpp@1.6.2 > /dev/null

cat > test.mjs <<'JS'
import { OCPP16, Models } from 'typed-ocpp'
const manager = new OCPP16.ChargingManager()
const noon = new Date('2025-06-02T12:00:00Z')
const watts = id => manager.getConnectorLimitsAtDate(noon, id, 'W', new Models.DCChargingSession(400), 3).charging.max
for (const [connectorId, limit] of [[1, 2000], [2, 3000]]) {
  const chargingSchedule = {
    startSchedule: '2025-06-02T00:00:00Z', chargingRateUnit: 'W', chargingSchedulePeriod: [{ startPeriod: 0, limit }]
  }
  const csChargingProfiles = {
    chargingProfileId: connectorId, stackLevel: 0, chargingProfilePurpose: 'TxDefaultProfile',
    chargingProfileKind: 'Absolute', chargingSchedule
  }
  const request = { connectorId, csChargingProfiles }
  if (!OCPP16.validate([2, 'a', 'SetChargingProfile', request])) throw new Error('The request is not valid.')
  manager.setChargingProfile(request)
  console.log(`after the profile for connector ${connectorId}:`,
    `${watts(1)} W and ${watts(2)} W, ${manager.size()} stored`)
}
JS
seen=$(timeout 60 node test.mjs)
echo "$seen"
[ "$seen" = "after the profile for connector 1: 2000 W and 6000 W, 1 stored
after the profile for connector 2: 6000 W and 3000 W, 1 stored" ] ||
  { echo "The behaviour has changed."; exit 1; }
