/** Callers repeat some HTTP requests. */
import type { ServiceFacts } from '../../../config/conditions.ts'
import type { Condition } from '../condition.ts'
import { whyRepeatsPass, withRepeats } from '../some-steps.ts'

const getsRequests = ({ hasRequests, input }: ServiceFacts): boolean =>
  hasRequests || input.samples().some(steps => steps.some(({ f }) => f === 'request'))

export const repeatedRequests: Condition = {
  name: 'repeatedRequests',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  describe: () => 'a caller repeats a request',
  whyNot: service => (getsRequests(service) ? whyRepeatsPass(service, 'repeatedRequests') : 'it gets no requests'),
  apply: plan => withRepeats(plan, ({ f }) => f === 'request'),
}
