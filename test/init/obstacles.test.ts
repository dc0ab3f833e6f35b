/** Tests what `trial init` does about a service that ends at its start. */
import { expect, it } from 'vitest'
import { librdkafkaObstacleOf, obstacleOf } from '../../src/init/obstacles.ts'
import { CONSUMER, type Files, observed, serviceOf } from './projects.ts'

const NO_AXIOS = "exit code 1, Error: Cannot find module 'axios'"
const SHOP = {
  'shop/package.json': '{}',
  'shop/index.js': `require('../shared/http.js'); ${CONSUMER}`,
  'shared/package.json': '{ "dependencies": { "axios": "1" } }',
  'shared/http.js': "require('axios')",
}

it.each<[Files, string, string]>([
  [{}, NO_AXIOS, '`npm install` in shared'],
  [{ 'shared/package.json': '{}' }, NO_AXIOS, '`npm add axios` in shared'],
  [{ 'pnpm-workspace.yaml': '', 'pnpm-lock.yaml': '' }, NO_AXIOS, '`pnpm install` in the top folder'],
])('names the command that completes the installation of %j', (files, end, command) => {
  const { text = '' } = obstacleOf(serviceOf({ ...SHOP, ...files }), observed({ ends: [end] })) ?? {}
  expect(/(?<=Run ).*(?=, and)/.exec(text)?.[0]).toBe(command)
})

it.each([
  ['lib/bus.js:7 asked for `commitSync` to block the event loop while time passes, which the simulation', 'native'],
  ['the librdkafka of node-rdkafka 3.6.1 does not compile to WebAssembly (src/b.c:1:2: error: no)', 'native'],
  ['the build of the librdkafka of node-rdkafka 3.6.1 has failed: ENOSPC; the next run continues it', 'not-installed'],
  ['committed by commitSync', undefined],
])('takes from the line %j of a run the obstacle %s', (line, kind) => {
  expect(librdkafkaObstacleOf(observed({ log: [line] }))?.kind).toBe(kind)
})
