/**
 * `npm run test:e2e -- fleet`: campaigns on a real Redis, which this script starts on loopback. Needs `redis-server`,
 * or the server that REDIS_SERVER names; `tls` needs `openssl`.
 *
 *   --only NAME,...  some of the checks below
 *   --trials N       trials of `crashes`; default: 600
 *   --defect ID      its defect; default: one that fails few trials. KAFKA-13790 fails most, for a small count
 */
import { parseArgs } from 'node:util'
import { checkCrashes } from './crashes.ts'
import { checkOptions, checkLongResume } from './options.ts'
import { checkRefusals, checkTls } from './refusals.ts'
import { checkHandBack, checkPoison, checkUserCode } from './user-code.ts'

// Exiting ends the processes of the check.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130))

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    trials: { type: 'string', default: '600' },
    defect: { type: 'string', default: 'reads-beyond-high-watermark' },
  },
})

const CHECKS: Readonly<Record<string, () => Promise<string>>> = {
  crashes: () => checkCrashes(Number(values.trials), values.defect),
  refusals: checkRefusals,
  tls: checkTls,
  options: checkOptions,
  'long-resume': checkLongResume,
  'user-code': checkUserCode,
  'hand-back': checkHandBack,
  poison: checkPoison,
}

const names = values.only?.split(',') ?? Object.keys(CHECKS)
const unknown = names.find(name => !(name in CHECKS))
if (unknown !== undefined) {
  console.error(`error: there is no check called '${unknown}'\nhint: known: ${Object.keys(CHECKS).join(', ')}`)
  process.exit(64)
}
for (const name of names) {
  const began = Date.now()
  try {
    console.log(`ok ${name}: ${await CHECKS[name]!()} (${Math.round((Date.now() - began) / 1000)} s)`)
  } catch (error) {
    console.log(`FAILED ${name}: ${error instanceof Error ? error.stack : String(error)}`)
    process.exitCode = 1
  }
}
process.exit()
