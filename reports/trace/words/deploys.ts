/** The signals of a deploy, and how the process of a service ends. */
import { exitedWith, killedBy } from '../../../src/base/exit-reason.ts'
import { msToUs } from '../../../src/base/time.ts'
import { duration } from '../../../src/base/text/words.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { DeployObservation } from '../../../src/simulator/api/observations/deploy.ts'
import { count, shownWithin, unlisted, type WordsFor } from './phrases.ts'

const MAX_LINES = 2
const MAX_REASON = 160
/** As a shell and an orchestrator report an end by a signal. */
const EXIT_CODES: Readonly<Record<string, string>> = {
  [killedBy('SIGTERM')]: exitedWith(143),
  [killedBy('SIGKILL')]: exitedWith(137),
}

export const DEPLOY_WORDS: WordsFor<DeployObservation> = {
  'service-fetched': () => unlisted(() => 'has fetched records'),
  'service-signalled': ({ signal, hasListener, gracePeriodMs }) => ({
    kind: 'note',
    weight: 2,
    text:
      signal === 'SIGKILL'
        ? `gets SIGKILL: it still runs at the end of its grace period of ${duration(msToUs(gracePeriodMs))}`
        : `gets SIGTERM in a deploy${hasListener ? '' : ', and has no listener for it'}`,
    label: `gets ${signal}`,
  }),
  'service-exited': event => ({ kind: 'note', weight: 2, text: exitText(event), label: 'exits' }),
}

/** `ends (exit code 0, 3 timers of main.js:11 still pending)`. */
export function exitText({ reason, timers }: ObservationOf<'service-exited'>, verb = 'ends'): string {
  const code = EXIT_CODES[reason] ?? shownWithin(reason, MAX_REASON)
  const pending = [...new Set(timers)]
    .slice(0, MAX_LINES)
    .map(line => `${count(timers.filter(one => one === line).length, 'timer')} of ${line}`)
  return `${verb} (${code}${pending.length === 0 ? '' : `, ${pending.join(' and ')} still pending`})`
}
