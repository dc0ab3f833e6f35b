/** Chooses the messages that the diagram shows, and which of them are only faint. */
import type { ExplorerState } from '../explorer-state.ts'
import { firstAtLeast } from '../../search-sorted.ts'
import type { DiagramLayout } from './scene.ts'

/**
 * More strong lines than this cannot be told apart. If there are more, and no filter is set, only the messages of the
 * story and the chosen message stay strong.
 */
const MAX_STRONG = 40
const MAX_FAINT = 2_500
/** Limits the strong messages that match the reader's filter, or belong to the story. */
const MAX_CHOSEN = 1_500

export function chooseMessages(
  state: ExplorerState,
  lanes: DiagramLayout['lanes'],
): { strong: number[]; faint: number[] } {
  const { run, view, shownMessages, withRoutine } = state
  const { longestFlight, timeline } = run
  const { messageWeights } = run.data
  const { from, to, sentAt, arrivedAt, api, apis, partition, partitions } = timeline.messages
  const wantedApi = apis.indexOf(state.api)
  const wantedPartition = state.partition === '' ? -1 : partitions.indexOf(state.partition)
  const isFiltered = wantedApi >= 0 || wantedPartition >= 0
  const strong: number[] = []
  const faint: number[] = []
  const last = firstAtLeast(sentAt, view[1])
  for (let message = firstAtLeast(sentAt, view[0] - longestFlight); message < last; message++) {
    if (!lanes.has(from[message]!) || !lanes.has(to[message]!)) continue
    if (Math.max(arrivedAt[message]!, sentAt[message]!) < view[0]) continue
    // `api` is twice the index in `apis`, plus 1 for a response.
    if (wantedApi >= 0 && api[message]! >> 1 !== wantedApi) continue
    if (wantedPartition >= 0 && partition[message] !== wantedPartition) continue
    if (isFiltered || messageWeights[message]! >= 1 || shownMessages.includes(message)) strong.push(message)
    else if (withRoutine) faint.push(message)
  }
  if (isFiltered) return { strong: thinned(strong, MAX_CHOSEN), faint }
  if (strong.length <= MAX_STRONG) return { strong, faint: thinned(faint, MAX_FAINT) }
  const isOfStory = (message: number): boolean => messageWeights[message]! >= 3 || shownMessages.includes(message)
  const others = strong.filter(message => !isOfStory(message))
  return {
    strong: thinned(strong.filter(isOfStory), MAX_CHOSEN),
    faint: thinned([...others, ...faint], withRoutine ? MAX_FAINT : 120),
  }
}

/** Takes an evenly spaced sample if there are more messages than can be drawn. */
function thinned(messages: number[], most: number): number[] {
  const stride = Math.ceil(messages.length / most)
  return stride <= 1 ? messages : messages.filter((_, index) => index % stride === 0)
}
