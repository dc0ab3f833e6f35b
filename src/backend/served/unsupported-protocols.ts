/** Detects a real client that uses a protocol which the cluster lacks, and would otherwise retry silently forever. */
import { TrialError } from '../../base/trial-error.ts'
import type { Observer } from '../../simulator/api/observation.ts'

/** `tell` is called once. */
export function observeUnsupported(tell: (problem: TrialError) => void): Observer {
  let isTold = false
  return {
    wants: kind => kind === 'mark',
    observe(event) {
      if (isTold || event.kind !== 'mark' || event.name !== 'streams-group-refused') return
      isTold = true
      tell(
        new TrialError(
          'config',
          'Kafka Streams uses group.protocol=streams (KIP-1071), which this cluster does not have',
          'set group.protocol=classic',
        ),
      )
    },
  }
}
