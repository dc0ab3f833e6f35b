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
    await runTrials({ workload, seeds: 1, faults: [], brokers: 1, chaosMs: 100 })
    await new Promise(setImmediate)
    console.log(JSON.stringify([inTrial, isHooked()]))`
  expect(outputOf(code)).toEqual([true, false])
})
