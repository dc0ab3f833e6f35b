/** Cases about the bad requests of a stray client. */
import type { ClusterTrace, TraceCases } from '../cluster-fixture.ts'

const accept = (t: ClusterTrace, by: string): ClusterTrace =>
  t.see(1, { kind: 'bad-request-accepted', api: 'Heartbeat', flaw: 'flaw 5 (generationId)', by, sentAt: 0 })

export const REFUSAL_CASES: TraceCases = {
  'bad-request-accepted': {
    shows: [
      {
        name: 'once, though two brokers accept it',
        trace: t => accept(accept(t, 'broker-1'), 'broker-2'),
        counts: { 'bad-request-accepted': 1 },
      },
    ],
    passes: [{ name: 'one that is refused', trace: t => t.see(1, { kind: 'mark', name: 'bad-request-refused' }) }],
  },
}
