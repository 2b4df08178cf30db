// The broker aedes with its defaults: node aedes.mjs PORT
import { createServer } from 'node:net'
import { Aedes } from '../../../src/admin/console/node_modules/aedes/aedes.js'

const broker = await Aedes.createBroker()
broker.on('clientError', (client, error) => console.log(`${client.id}: ${error.message}`))
createServer(broker.handle).listen(Number(process.argv[2]), '127.0.0.1')
