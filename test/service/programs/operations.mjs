/** Performs generated operations with nothing but the state of its module. `MODE` chooses a mistake. */
import { setTimeout as delay } from 'node:timers/promises'
import { OperationFailed } from 'kafka-trial'

const { MODE } = process.env
let count = 0

export default function open({ name, incarnation }) {
  if (MODE === 'no-function') return {}
  if (MODE === 'no-start') throw new Error('no licence')
  return async ({ f }) => {
    await delay(5)
    if (f === 'refuse') throw new OperationFailed('refused')
    if (MODE === 'mistake') throw new TypeError('not a function')
    if (MODE === 'wedged' && incarnation > 0) throw new Error('closed')
    if (MODE === 'exits' && incarnation === 0 && count === 1) process.exit(1)
    return MODE === 'local-ids' ? ++count : `${name}/${incarnation}/${++count}`
  }
}
