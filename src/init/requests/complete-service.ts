/**
 * Extends a service that `trial init` has learned with the programs that reply to it over Kafka, and with the HTTP
 * requests that it takes.
 */
import { NO_INPUT } from '../given/given-input.ts'
import type { Learning } from '../learn.ts'
import { type LearnedService, learnService } from '../learn-service.ts'
import { workingTopics } from '../progress.ts'
import { codeOf, type FoundService, ownFiles } from '../project/survey.ts'
import { findResponders, respondersLearner } from './responders.ts'
import { hasRoute } from './routers.ts'

/** Tells from the source code whether the service has HTTP routes that take data. */
export const takesRequests = (service: FoundService): boolean => hasRoute(codeOf(service, ownFiles(service)))

/**
 * Learns the service again, beside the programs that reply to it.
 * @returns `known` if those programs do not help
 */
export async function withResponders(
  known: LearnedService,
  programs: readonly FoundService[],
  learningOf: (name: string) => Learning,
): Promise<LearnedService> {
  const { service, draft, hasSideEffects, obstacle } = known
  if (obstacle !== undefined) return known
  const responders: LearnedService[] = []
  // The service's Kafka request may have been mistaken for a record's side effect, although no reply came.
  const isDone = hasSideEffects && !known.observed!.isStuck && draft.feeds.every(({ fields }) => !('checked' in fields))
  for (const program of isDone ? [] : findResponders(known, programs)) {
    const learned = await learnService(program, { ...learningOf(program.name), given: NO_INPUT, keeps() {} })
    if (learned.obstacle === undefined && learned.observed!.topics.groups.size > 0) responders.push(learned)
  }
  if (responders.length === 0) return known
  const relearned = await learnService(service, learningOf(service.name), [respondersLearner(known, responders)])
  const count = ({ observed }: LearnedService): number => workingTopics(observed!).length
  return !hasSideEffects || (relearned.hasSideEffects && count(relearned) >= count(known)) ? relearned : known
}

export const withRequests = async (known: LearnedService): Promise<LearnedService> =>
  known.obstacle === undefined ? known.withRequests!() : known
