/** Nothing of a trial outlives it in the test's process, and trials with different time zones do not meet. */
import { afterAll, expect, it } from 'vitest'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { runSuite, suiteProject } from './suite-project.ts'

afterAll(removeFolders)

/** A copy of a workload runs in the test's thread. The service throws unless it has the zone of its definition. */
const SUITES = `import { Socket } from 'node:net'
import { EventEmitter } from 'node:events'
import timers from 'node:timers'
;(await import('node:fs')).writeFileSync('empty.config.ts', 'export default {} as object // ' + process.cwd())
process.env.TZ = 'Europe/Berlin'
const hour = () => new Date(0).getHours() + ' ' + new Date(1970, 0, 1).getTime() / -3_600_000
const classes = [Object, Function, Error, Date, Number, String, BigInt, Promise, Blob, Socket, EventEmitter]
const holders = [globalThis, process, process.env, Math, Intl, timers, ...classes.flatMap(one => [one, one.prototype])]
// Node defines some globals at their first use.
const state = () => holders.map(holder => new Map(Reflect.ownKeys(holder).flatMap(key => {
  try { return [[key, holder[key]]] } catch { return [] }
})))
const listeners = () => process.eventNames().map(name => String(name) + process.listenerCount(name)).join()
const zoned = (TZ, HOUR) => {
  async function check() {
    await new Promise(resolve => setImmediate(resolve))
    return hour() === HOUR
  }
  return defineService({ ...IDS, generator, env: { TZ, HOUR }, checkers: ['unique-ids', { name: 'zone', check }] })
}
const [tokyo, lima] = [zoned('Asia/Tokyo', '9 9'), zoned('America/Lima', '19 -5')]
const own = defineWorkload({ name: 'own', clients: { async note({ record }) { record('note', null).ok() } } })
const run = workload => runTrials({ ...SMALL, workload, seeds: 1, faults: 'none', conditions: 'none', unknown: workload === own ? 'ignore' : 'fail' })
state()
const [before, listened] = [state(), listeners()]
const hours = new Set()
const watch = setInterval(() => hours.add(hour()), 5)
await Promise.all([tokyo, lima, { ...tokyo }].map(run))
await run({ ...lima })
await run(own)
await runTrials({ ...SMALL, config: 'empty.config.ts', workload: 'produce-consume', seeds: 1, faults: 'none' })
clearInterval(watch)
const changed = state().flatMap((after, at) =>
  [...new Set([...after.keys(), ...before[at].keys()])].filter(key => !Object.is(after.get(key), before[at].get(key))))
const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone
console.log(JSON.stringify({ hours: [...hours, hour()], zone, changed: changed.map(String), listeners: listeners() === listened }))`

const SERVICE = [
  `const inContext = (await import('node:vm')).runInNewContext("new Date(0).getHours() + ' ' + new Date(1970, 0, 1) / -3_600_000")`,
  `if (inContext !== process.env.HOUR) return 'wrong'`,
  `if (new Date(0).getHours() + ' ' + new Date(1970, 0, 1).getTime() / -3_600_000 !== process.env.HOUR) return 'wrong'`,
  `BigInt.prototype.toJSON = () => ''`,
  `new Function('undeclared = 1')()`,
  `process.env.OF_SERVICE = '1'`,
  `process.once('warning', () => {})`,
].join(';')

it('leaves zone, variables, globals and listeners as they were, also while trials run', LONG, async () => {
  const { stdout, stderr, code } = await runSuite(suiteProject(SUITES, SERVICE))
  expect(code, stderr).toBe(0)
  expect(JSON.parse(stdout)).toEqual({ hours: ['1 1', '1 1'], zone: 'Europe/Berlin', changed: [], listeners: true })
})
