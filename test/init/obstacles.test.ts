/** Tests what `trial init` does about a service that ends at its start. */
import { expect, it } from 'vitest'
import { surmiseService } from '../../src/init/learn-service.ts'
import { guessesLearner } from '../../src/init/learners/guesses-learner.ts'
import type { VariablesLearner } from '../../src/init/learners/variables-learner.ts'
import { obstacleOf } from '../../src/init/obstacles.ts'
import type { OutsideCall } from '../../src/service/runtime/runtime.ts'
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

it('lets a host that is called at the start be down, and takes that back if it does not help', async () => {
  const service = serviceOf(SHOP)
  const learner = guessesLearner(service, { lastResort() {} } as unknown as VariablesLearner)
  const seen = observed({ calls: [{ url: 'http://settings:8888/shop' } as OutsideCall], ends: ['exit code 1'] })
  const responses: (string | undefined)[] = []
  let { draft } = surmiseService(service)
  for (let next; (next = await learner.propose(draft, seen, async () => seen)); draft = next.draft)
    responses.push(next.draft.fields['responses'])
  expect(responses).toContainEqual(expect.stringMatching(/'settings': .*503/))
  expect(draft.fields).toEqual({})
})
