/** A copy of examples/billing as a user has it, with a plan in which it crashes between its commit and its write. */
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
export const BILLING_PLAN = join(ROOT, 'scripts/browser/billing.trial.json')

/** The customer has the id of a host and holds markup: the page must show both as they are. */
export const CUSTOMER = '<b>for client-3 only</b>'

const CONFIG = `import { defineConfig, defineService } from 'kafka-trial'

const value = (id: number) => JSON.stringify({ orderId: id, customer: '${CUSTOMER}', cents: 12 })
const feeds = [{ name: 'orders', value }]
const postgres = { migrations: './migrations' }

export default defineConfig({
  workloads: [defineService({ name: 'billing', entry: './src/main.ts', feeds, postgres })],
})
`

/** @returns the path of its config file */
export function makeBillingProject(folder: string): string {
  const config = join(folder, 'trial.config.ts')
  if (existsSync(config)) return config
  cpSync(join(ROOT, 'examples/billing'), folder, { recursive: true, filter: path => basename(path) !== 'node_modules' })
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  // With this link, commands are printed as `npx trial`, without a path of the machine.
  symlinkSync(join(ROOT, 'bin/trial.js'), join(folder, 'node_modules/.bin/trial'))
  symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'))
  for (const name of ['kafkajs', 'pg', 'kafka-trial-pglite'])
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name))
  writeFileSync(config, CONFIG)
  return config
}
