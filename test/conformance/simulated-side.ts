/** Holds conversations with the simulated cluster. */
import { ControllerDialogues } from './controller/controller-dialogue.ts'
import { LONE_CONTROLLER } from './controller/lone-controller.ts'
import type { Conversation } from './conversation.ts'
import { hold, type Transcript } from './dialogue.ts'
import { createInternalTopics } from './internal-topics.ts'
import { MODES } from './modes.ts'
import { SimulatedCluster } from './simulated-cluster.ts'

/** Longer than any work in the background takes, in virtual time. */
const PACE = { pauseMs: 200, together: 1 }

/** Each conversation gets a new cluster, so that its responses depend on its seed alone. */
export async function simulate(conversation: Conversation): Promise<Transcript> {
  if (conversation.isForController)
    return (await ControllerDialogues.start(new SimulatedCluster(LONE_CONTROLLER))).hold(conversation)
  const cluster = new SimulatedCluster(MODES[conversation.metadata].setup)
  await createInternalTopics(cluster)
  const [transcript] = await hold(cluster, [conversation], PACE)
  // No request may kill a server. A response tells of it, so that it shows as a difference.
  const [cause] = cluster.crashes
  if (cause === undefined) return transcript!
  const lost = transcript!.findIndex(({ answer }) => answer === 'connection closed')
  const answer = `a server died: ${cause instanceof Error ? cause.message : String(cause)}`
  return transcript!.with(lost, { ...transcript!.at(lost)!, answer })
}
