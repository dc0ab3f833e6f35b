/** Decides whether a user's own rule can have seen the harm of a mistake. Harm to an audit log may explain nothing. */
import type { Finding } from '../../checkers/contract.ts'
import type { FindingQuestion } from '../chain/chain.ts'
import { covers } from '../chain/consulted.ts'
import { type Effect, isRequest } from '../chain/effects.ts'
import { isDirect, type TrailLink } from '../chain/trails.ts'
import { directRequests, type Suspicion } from './suites/suspicion.ts'

export function isHarmSeen({ harmed, trails }: Suspicion, question: FindingQuestion, finding: Finding): boolean {
  if (harmed === undefined) return false
  // A checker of the history sees only the results of operations, and so what these have read.
  const { consulted = ['history'] } = finding
  const seesResults = consulted.includes('history')
  const reads = seesResults ? question.trails.flatMap(directRequests).filter(one => one.writes.length === 0) : []
  const isSeen = (effect: Effect): boolean =>
    isRequest(effect) &&
    effect.writes.some(sink => consulted.some(one => covers(one, sink)) || reads.some(one => one.reads(sink)))
  // A consumer or a worker may carry the harm to another sink, or to the memory from which operations answer.
  const links = trails.flatMap(trail => trail.links)
  const isCarried = links.some(({ write }) => write?.effect === harmed)
  const isKeptInMemory = (link: TrailLink): boolean =>
    link.effect.kind === 'fetch' && links.every(({ after }) => after !== link)
  const leadsToRule = (link: TrailLink): boolean =>
    isKeptInMemory(link) ? seesResults : !isDirect(link) && isSeen(link.effect)
  return isSeen(harmed) || (isCarried && links.some(leadsToRule))
}
