/** Performs generated operations with nothing but the state of its module. `MODE` chooses a mistake. */
import { setTimeout as delay } from 'node:timers/promises'
import { OperationFailed } from 'kafka-trial'

const { MODE } = process.env
let count = 0

export default function open({ name, incarnation }) {
  if (MODE === 'no-function') return {}
  if (MODE === 'no-start') throw new Error('no licence')
  if (MODE === 'stale-lock' && incarnation === 1) throw new Error('the lock is held')
  if (MODE === 'listens' && incarnation === 0) {
    process.on('uncaughtException', () => delay(1).then(() => process.exit(0)))
    setTimeout(() => JSON.parse('{'), 1)
  }
  return async ({ f }) => {
    await delay(5)
    if (f === 'refuse') throw new OperationFailed('refused')
    if (MODE === 'mistake') throw new TypeError('not a function')
    if (MODE === 'wedged' && incarnation > 0) throw new Error('closed')
    if (MODE === 'exits' && incarnation === 0 && count === 1) process.exit(1)
    if (MODE === 'rejects' && incarnation === 0 && count === 1) void Promise.reject(new Error('not awaited'))
    return MODE === 'local-ids' ? ++count : `${name}/${incarnation}/${++count}`
  }
}
