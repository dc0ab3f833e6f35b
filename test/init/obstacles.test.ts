/** Tests what `trial init` does about a service that ends at its start. */
import { expect, it } from 'vitest'
import { obstacleOf } from '../../src/init/obstacles.ts'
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
