/** The calls that users' own code makes. */
import type { UserCallObservation } from '../../../src/simulator/api/observations/user-call.ts'
import { label, shown, unlisted, type WordsFor } from './phrases.ts'

const failedCallText = (call: string, error: string): string => `${call}() fails with ${shown(error)}`

export const USER_CALL_WORDS: WordsFor<UserCallObservation> = {
  'call-begun': ({ call, given }) => {
    // Code polls all the time, so this call is not listed. `client-polled` tells which records it returned.
    if (call === 'poll') return unlisted(() => 'calls poll()')
    const text = `${call}(${shown(given)})`
    const isListener = call.startsWith('onPartitions')
    return { kind: 'call', weight: isListener ? 1 : 0, text: `calls ${text}`, label: label(text, `${call}()`) }
  },
  'operation-recorded': ({ type, f }) => {
    const text = type === 'invoke' ? `invokes ${shown(f)}` : `completes ${shown(f)} with ${type}`
    return { kind: 'call', weight: 0, text, label: label(`${shown(f)} ${type === 'invoke' ? 'begins' : 'ends'}`, type) }
  },
  'call-ended': ({ call, error, definite, result }) => {
    if (error !== null)
      return {
        kind: 'failed',
        weight: 2,
        text: `${failedCallText(call, error)}${definite ? '' : ', and may still have taken effect'}`,
        label: label(`${call}: ${shown(error)}`, `${call}() fails`),
      }
    if (call === 'poll') return unlisted(() => `poll() returns ${shown(result)}`)
    const text = `${call}() ${result === '' ? 'is done' : `returns ${shown(result)}`}`
    return { kind: 'call', weight: 0, text, label: label(text, `${call}()`) }
  },
}
