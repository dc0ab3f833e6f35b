/** Holds conversations with the simulated cluster. */
import type { Conversation } from './conversation.ts'
import { hold, type Transcript } from './dialogue.ts'
import { SimulatedCluster } from './simulated-cluster.ts'

/** Longer than any work in the background takes, in virtual time. */
const PACE = { pauseMs: 200, together: 1 }

/** Each conversation gets a new cluster, so that its answers depend on its seed alone. */
export async function simulate(conversation: Conversation): Promise<Transcript> {
  const cluster = await SimulatedCluster.start()
  const [transcript] = await hold(cluster, [conversation], PACE)
  // No request may kill a server. An answer tells of it, so that it shows as a difference.
  const [cause] = cluster.crashes
  if (cause === undefined) return transcript!
  const lost = transcript!.findIndex(({ answer }) => answer === 'connection closed')
  const answer = `a server died: ${cause instanceof Error ? cause.message : String(cause)}`
  return transcript!.with(lost, { ...transcript!.at(lost)!, answer })
}
