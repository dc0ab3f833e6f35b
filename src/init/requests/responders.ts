/**
 * Supports request and reply over Kafka, as NestJS does it, in `trial init`. A service that reads `TOPIC.reply` waits
 * for a responder, the program with `@MessagePattern('TOPIC')`. The responder is learned separately, and then runs
 * beside the service.
 */
import type { Draft, DraftProgram, Learner } from '../draft.ts'
import type { LearnedService } from '../learn-service.ts'
import { REPLIES } from '../records/outcome.ts'
import { codeOf, type FoundService, ownFiles } from '../project/survey.ts'

const MAX_RESPONDERS = 2
/** This number of instances is one more than a topic's default number of partitions. */
const TOO_MANY_INSTANCES = '4'

/** Returns the topics to which the service sends requests. */
function askedTopics({ observed }: LearnedService): readonly string[] {
  const { reads = new Set<string>(), lookedUp = [] } = observed?.topics ?? {}
  const asked = [...reads, ...lookedUp].flatMap(topic => /^(.+)\.reply$/.exec(topic)?.[1] ?? [])
  // A service that reads the request topic is itself the responder.
  return [...new Set(asked)].filter(topic => !reads.has(topic))
}

/** Returns the programs that seem to reply to the service, starting with the program that serves the most topics. */
export function findResponders(known: LearnedService, programs: readonly FoundService[]): readonly FoundService[] {
  const asked = askedTopics(known)
  const patternsOf = (one: FoundService, files = one.files) => codeOf(one, files).callsOf('MessagePattern')
  const others = programs.filter(
    one => one.entry.file !== known.service.entry.file && patternsOf(one, ownFiles(one)).length > 0,
  )
  const replying = asked.flatMap(
    topic =>
      others.find(one => patternsOf(one).some(({ items }) => items[0]?.text === topic)) ??
      // The name may be a constant of a shared library.
      others.find(one => codeOf(one).strings.includes(topic)) ??
      [],
  )
  const count = (program: FoundService): number => replying.filter(one => one === program).length
  return [...new Set(replying)].sort((a, b) => count(b) - count(a)).slice(0, MAX_RESPONDERS)
}

/**
 * Puts the responders into each draft of the service. Topics that only responders read get no records from the trial.
 */
export function respondersLearner(known: LearnedService, responders: readonly LearnedService[]): Learner {
  const serviceTopics = known.observed!.topics.reads
  const replies = askedTopics(known).map(topic => `${topic}.reply`)
  const drafts = responders.map(({ draft }) => draft)
  const responderTopics = drafts
    .flatMap(({ feeds }) => feeds.map(({ topic }) => topic))
    .filter(topic => !serviceTopics.has(topic))
  const written = [
    ...responderTopics,
    ...replies,
    ...drafts.flatMap(({ writes }) => writes.filter(topic => topic !== REPLIES)),
  ]
  const does = `more than the 3 partitions of ${replies[0]}: NestJS needs one for each instance`
  return {
    prepare(draft) {
      const postgres = draft.postgres ?? drafts.find(one => one.postgres !== undefined)?.postgres
      return {
        ...draft,
        ...(postgres && { postgres }),
        stores: Object.assign({}, ...drafts.map(one => one.stores), draft.stores),
        feeds: draft.feeds.filter(({ topic }) => !responderTopics.includes(topic)),
        writes: [...new Set([...draft.writes, ...written])],
        programs: drafts.map(programOf),
        offers: [
          ...(draft.offers ?? []).filter(({ field }) => field !== 'instances'),
          { field: 'instances', code: TOO_MANY_INSTANCES, does },
        ],
      }
    },
    propose: () => undefined,
    tell: () => ({ assumes: drafts.map(({ name, entry }) => `beside it ${name} (${entry}), which replies to it`) }),
  }
}

/** Turns a draft into a program that runs beside the service, with one instance. */
export const programOf = (draft: Draft): DraftProgram => ({ ...draft, fields: { instances: '1' } })
