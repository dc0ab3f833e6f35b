/**
 * `node scripts/released-tokens.mjs`: lets the released build find failures and writes their tokens with the anomalies
 * into test/released/tokens.json. Covers all workloads, profiles and families of faults; every second token is shrunk.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const TOKENS = 100
/** Of one combination of workload, profile, defect and family: seeds that are tried. */
const SEEDS = 12

const main = execFileSync(process.execPath, [join(ROOT, 'scripts/released.mjs'), '8fd9719'], {
  encoding: 'utf8',
}).trim()
const released = path => import(join(dirname(main), '../..', path))
const { judgeSeed } = await released('src/trial/judge-trial.js')
const { DEFAULT_GENERATE_OPTIONS, PROFILE_NAMES, ALL_FAMILIES } = await released('src/plan/generate-options.js')
const { DEFECTS } = await released('src/config/defects.js')
const { WORKLOADS } = await released('workloads/index.js')
const { firstBad } = await released('src/trial/trial-result.js')

/** Every third token shows what a configuration does not guarantee. */
const allowed = ({ findings }) => findings.find(({ status }) => status === 'allowed')

async function search(index) {
  const workload = WORKLOADS[index % WORKLOADS.length]
  const isWitness = index % 3 === 2
  const family = ALL_FAMILIES[index % ALL_FAMILIES.length]
  const options = {
    ...DEFAULT_GENERATE_OPTIONS,
    workload: workload.name,
    profile: isWitness ? PROFILE_NAMES[index % PROFILE_NAMES.length] : 'any',
    families: index % 2 === 0 ? ALL_FAMILIES : [family],
    defects: isWitness ? [] : [DEFECTS[(index * 7) % DEFECTS.length].id],
  }
  for (let seed = 0; seed < SEEDS; seed++) {
    const settings = { shrinkBudget: found.length % 2 === 0 ? 40 : 0, select: isWitness ? allowed : firstBad }
    const { failure } = await judgeSeed(`${index.toString(36)}z${seed.toString(36)}`, options, workload, settings)
    if (failure?.token === undefined) continue
    const { anomaly, status } = failure.finding
    return { token: failure.token, anomaly, status, isShrunk: failure.after.operations < failure.before.operations }
  }
  return undefined
}

const found = []
for (let index = 0; found.length < TOKENS; index++) {
  const one = await search(index)
  if (one !== undefined) found.push(one)
  process.stderr.write(`\r${found.length} tokens from ${index + 1} searches`)
  const target = join(ROOT, 'test/released/tokens.json')
  mkdirSync(dirname(target), { recursive: true })
  writeFileSync(target, `[\n${found.map(entry => `  ${JSON.stringify(entry)}`).join(',\n')}\n]\n`)
}
