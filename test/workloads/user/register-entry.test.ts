/** Tests in new processes that the virtual globals do no harm to code outside trials. */
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { LONG } from '../../long.ts'

const outputOf = (code: string, ...flags: string[]): unknown =>
  JSON.parse(execFileSync(process.execPath, [...flags, '--input-type=module', '-e', code], { cwd: PACKAGE }).toString())

const KEEPS_DATE = `
  const Kept = Date
  await import('kafka-trial')
  console.log(JSON.stringify([Kept === Date, new Date(5).constructor === Kept]))`

it.each(['--import', '--require'])('after %s kafka-trial/register, a kept Date stays the global one', LONG, flag => {
  expect(outputOf(KEEPS_DATE, flag, 'kafka-trial/register')).toEqual([true, true])
})

// This is a short test, because only those run on Node 20, which has one more hook to disable.
it('promise hooks are enabled only while a trial runs', () => {
  // A promise gets an asynchronous id only while a hook is enabled.
  const code = `
    import { defineWorkload } from 'kafka-trial'
    import { runTrials } from 'kafka-trial/vitest'
    const isHooked = () => Object.getOwnPropertySymbols(Promise.resolve()).length > 0
    let inTrial
    const client = async context => context.record('read', null).ok((inTrial = isHooked()))
    const workload = defineWorkload({ name: 'own', topics: [], clients: { client }, check: () => true })
    await runTrials({ workload, seeds: 1, faults: [], brokers: 1, simTime: '100ms' })
    await new Promise(setImmediate)
    console.log(JSON.stringify([inTrial, isHooked()]))`
  expect(outputOf(code)).toEqual([true, false])
})

/** Defines `changed()`, which names the globals and the parts of Node's modules that differ from those at the start. */
const WATCHES_GLOBALS = `
  import crypto from 'node:crypto'
  import { createRequire } from 'node:module'
  import * as timers from 'node:timers'
  import * as promises from 'node:timers/promises'
  // Node 20 itself replaces process.chdir when it loads this module.
  import 'node:worker_threads'
  const require = createRequire(process.cwd() + '/')
  const holders = { globalThis, Date, dates: Date.prototype, Math, performance, process, hrtime: process.hrtime, Error,
    AbortSignal, crypto, webCrypto: globalThis.crypto, timers, promises, scheduler: promises.scheduler }
  const functions = () => new Map(Object.entries(holders).flatMap(([name, holder]) =>
    Object.getOwnPropertyNames(holder)
      .filter(key => /^(set|clear|random)|^timeOrigin$/.test(key) || !Object.getOwnPropertyDescriptor(holder, key).get)
      .flatMap(key => (typeof holder[key] === 'function' || key === 'timeOrigin' ? [[name + '.' + key, holder[key]]] : []))))
  const before = functions()
  const changed = () => [...functions()].filter(([name, value]) => before.has(name) ? before.get(name) !== value : !name.startsWith('globalThis.')).map(([name]) => name)`

it('importing or requiring the package changes no global, also in the realm of a test', LONG, () => {
  const code = `${WATCHES_GLOBALS}
    for (const entry of ['kafka-trial', 'kafka-trial/vitest', 'kafka-trial/plugin']) await import(entry), require(entry)
    const realm = require('node:vm').runInNewContext('globalThis', { process })
    const { Date: Kept } = realm
    const { libraryFor, testEntryFor } = require('./dist/src/api/commonjs/index.js')
    libraryFor(realm), testEntryFor(realm)
    console.log(JSON.stringify([changed(), Kept === realm.Date]))`
  expect(outputOf(code)).toEqual([[], true])
})

/** Defines `run(read)`: two trials of a client that records `read()`. It returns the error, or the number of runs. */
const RUNS_TRIALS = `
  const { defineWorkload } = await import('kafka-trial')
  const { runTrials } = await import('kafka-trial/vitest')
  async function run(read) {
    let runs = 0
    const client = async context => (runs++, context.record('read', null).ok(read()))
    const workload = defineWorkload({ name: 'own', topics: [], clients: { client }, check: () => true })
    const options = { workload, seeds: 2, faults: [], brokers: 1, simTime: '100ms', report: 'never' }
    return runTrials(options).then(() => runs, error => error.message)
  }`

it('without `register`, the first trial runs twice with virtual globals, which are then put back', LONG, () => {
  const code = `${WATCHES_GLOBALS}${RUNS_TRIALS}
    const read = () => [Date.now(), Math.random(), crypto.randomUUID()]
    console.log(JSON.stringify([await run(read), await run(read), changed()]))`
  expect(outputOf(code)).toEqual([3, 3, []])
})

it('a kept `Math.random` fails the campaign, unless `register` was loaded first', LONG, () => {
  const code = `const { random } = Math${RUNS_TRIALS}
    console.log(JSON.stringify(await run(random)))`
  expect(outputOf(code)).toMatch(/NONDETERMINISM.*kafka-trial\/register/)
  expect(outputOf(code, '--import', 'kafka-trial/register')).toBe(2)
})
