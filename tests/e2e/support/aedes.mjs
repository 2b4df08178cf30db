// The broker aedes with its defaults: node aedes.mjs PORT
import { createServer } from 'node:net'
import { Aedes } from '../../../src/console/node_modules/aedes/aedes.js'

createServer((await Aedes.createBroker()).handle).listen(Number(process.argv[2]), '127.0.0.1')
