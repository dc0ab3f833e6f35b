/**
 * `npm run test:e2e -- services`: services of users run unmodified in trials with all faults. Each must pass, and have
 * been hit between its steps; its twin with one fault more must fail; other versions of Node must give the same
 * digests; and a person's first steps must lead to the fault. `scripts/services/services.mjs` lists the services.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { firstSteps } from './services/first-steps.mjs'
import { install, installNode } from './services/install.mjs'
import { SERVICES, WITH_CLIENT_FAULT } from './services/services.mjs'
import { agrees, blamesClient, fails, passes } from './services/trials.mjs'

const OWN_NODE = Number(process.versions.node.split('.')[0])
const NODES = [20, 22, 24, 26]
const NAMES = SERVICES.map(({ name }) => name)
const PARTS = ['trials', 'twin', 'digests', 'first-steps', 'client-fault']

const options = new Command('check-services')
  .description('do services of users pass, and do their twins with a fault fail?')
  .option('--only <NAMES>', `some of ${NAMES.join(',')}`)
  .option('--parts <NAMES>', 'what to check', PARTS.join())
  .option('--seeds <N>', 'trials of each service', '20')
  .option('--base-seeds <N>', 'campaigns in the first steps', '1')
  .option('--seed <BASE>', 'base seed of all trials', 'services')
  .option('--jobs <N>', 'worker threads', '2')
  .option('--folder <DIR>', 'install the services here, and keep them')
  .option('--no-nodes', 'other versions of Node only for services that need them')
  .parse()
  .opts()

function among(known, list, what) {
  const unknown = list.split(',').find(name => !known.includes(name))
  if (unknown === undefined) return list.split(',')
  console.error(`error: there is no ${what} '${unknown}'\nhint: known are ${known.join(', ')}`)
  process.exit(64)
}

const wanted = among(NAMES, options.only ?? NAMES.join(), 'service')
const parts = among(PARTS, options.parts, 'part')
const folder = resolve(options.folder ?? mkdtempSync(join(tmpdir(), 'kafka-trial-services-')))
const installedNodes = new Map([[OWN_NODE, process.execPath]])
let passed = 0
let failed = 0

/** Runs one check and prints its duration. `action` returns what it found, and throws when it fails. */
async function check(name, action) {
  const start = performance.now()
  const { problem, text } = await action().then(
    text => ({ text }),
    error => ({ problem: error.message }),
  )
  const seconds = ((performance.now() - start) / 1000).toFixed(0).padStart(4)
  if (problem === undefined) passed++
  else failed++
  console.log(`${problem === undefined ? 'ok    ' : 'FAILED'} ${seconds} s  ${name}: ${text ?? problem}`)
  return problem === undefined
}

/** The programs of Node for a service, by version. The first one runs its trials. */
async function nodesFor({ leastNode = 0 }) {
  const able = [...new Set([OWN_NODE, ...NODES])].filter(version => version >= leastNode)
  const versions = options.nodes && parts.includes('digests') ? able : able.slice(0, 1)
  for (const version of versions)
    if (!installedNodes.has(version)) installedNodes.set(version, await installNode(version, folder))
  return new Map(versions.map(version => [version, installedNodes.get(version)]))
}

async function checkService(service) {
  const { name, twin, thresholds, fix } = service
  if (parts.every(part => part === 'client-fault')) return
  const nodes = await nodesFor(service)
  const place = { path: join(folder, name), node: [...nodes.values()][0], seed: options.seed, jobs: options.jobs }
  if (!(await check(`${name}, installed`, () => install(service, place.path).then(() => 'ready')))) return
  if (parts.includes('trials')) await check(name, () => passes(place, Number(options.seeds), thresholds))
  if (parts.includes('twin'))
    await check(`${name}, which ${twin.fault}`, () => fails({ ...place, path: `${place.path}-twin` }, twin))
  if (parts.includes('digests')) await check(`${name}, in other processes`, () => agrees(place, nodes))
  if (parts.includes('first-steps') && fix !== undefined)
    await check(`${name}, first steps`, () => firstSteps(place, service, Number(options.baseSeeds)))
}

async function checkClientFault() {
  const place = { path: join(folder, WITH_CLIENT_FAULT.name), node: process.execPath, seed: options.seed, jobs: '1' }
  await install(WITH_CLIENT_FAULT, place.path)
  return blamesClient(place, WITH_CLIENT_FAULT)
}

mkdirSync(folder, { recursive: true })
try {
  for (const service of SERVICES) if (wanted.includes(service.name)) await checkService(service)
  if (parts.includes('client-fault')) await check('a fault of a client', checkClientFault)
} finally {
  if (failed === 0 && options.folder === undefined) rmSync(folder, { recursive: true, force: true })
  else console.log(`the services and reports are in ${folder}`)
}
console.log(`${passed} checks passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
