// An edge node made of other makers' software, for long/test_sparkplug_real.py.
// Arguments: program, name, port, user, password, and the host to wait for, if any. Each line of
// the input is a new value. Each line of the output is a new status: "away", "connected", or
// "buffering" if the node has seen that its host is offline.
const fs = require('fs')
const readline = require('readline')

const [program, name, port, user, password, host] = process.argv.slice(2)
const metrics = value => [{ name: 'value', type: 'UInt64', value }]

async function sparkplugClient () {
  let value = 0
  const node = require('sparkplug-client').newClient({
    serverUrl: `mqtt://127.0.0.1:${port}`, username: user, password, groupId: 'plant',
    edgeNode: name, clientId: name
  })
  const payload = () => ({ timestamp: Date.now(), metrics: metrics(value) })
  node.on('birth', () => node.publishNodeBirth(payload()))
  node.on('ncmd', command => {
    if (command.metrics.some(metric => metric.name === 'Node Control/Rebirth' && metric.value === true)) {
      node.publishNodeBirth(payload())
    }
  })
  return {
    status: () => node.connected ? 'connected' : 'away',
    set: next => { value = next; node.publishNodeData(payload()) }
  }
}

async function nodeRed () {
  const RED = require('node-red')
  fs.writeFileSync('flows.json', JSON.stringify([
    { id: 'tab', type: 'tab' },
    { id: 'edge', type: 'mqtt-sparkplug-broker', broker: '127.0.0.1', port, deviceGroup: 'plant',
      eonName: name, enableStoreForward: Boolean(host), primaryScada: host },
    { id: 'device', type: 'mqtt sparkplug device', z: 'tab', x: 0, y: 0, wires: [], name: 'meter',
      broker: 'edge', metrics: { value: { dataType: 'UInt64' } }, bufferDevice: Boolean(host) }
  ]))
  fs.writeFileSync('flows_cred.json', JSON.stringify({ edge: { user, password } }))
  RED.init({
    userDir: process.cwd(), flowFile: 'flows.json', credentialSecret: false, httpAdminRoot: false,
    httpNodeRoot: false, telemetry: { enabled: false }, logging: { console: { level: 'off' } },
    mqttReconnectTime: require('node-red/settings.js').mqttReconnectTime
  })
  const started = new Promise(resolve => RED.events.once('flows:started', resolve))
  await RED.start()
  await started
  const edge = RED.nodes.getNode('edge')
  const set = value => RED.nodes.getNode('device').receive({ payload: { metrics: metrics(value) } })
  set(0)
  return {
    status: () => !edge.connected ? 'away'
      : host && edge.primaryScadaStatus !== 'ONLINE' ? 'buffering' : 'connected',
    set
  }
}

({ 'sparkplug-client': sparkplugClient, 'node-red': nodeRed })[program]().then(node => {
  let last
  setInterval(() => { if (node.status() !== last) console.log(last = node.status()) }, 20)
  readline.createInterface({ input: process.stdin })
    .on('line', line => node.set(Number(line)))
    .on('close', () => process.exit())
})
