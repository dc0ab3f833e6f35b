/**
 * Learns the topics of a simulated service from its requests to the brokers, for `trial init`. Topics that the service
 * reads become `feeds`, which a trial fills. Other topics that must exist go into `writes`.
 */
import { idsIn } from '../../service/side-effects.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { namesDeadLetters } from '../../base/names/dead-letter-names.ts'
import { deadLetterTopicsIn } from '../dead-letters.ts'
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { itemsOf, stringsAmong } from '../parsers/code/syntax.ts'
import { named, wordsOf } from '../progress.ts'
import { isForFailures } from '../records/outcome.ts'
import { topicsIn } from '../project/source-topics.ts'
import { codeOf, type FoundService, ownFiles } from '../project/survey.ts'
import { NO_TOPIC } from '../try-draft.ts'
import { lateTopicOffer, nameFor, topicPatterns } from './topic-patterns.ts'
import { topicsLeftOut } from '../left-out.ts'

/** Matches a legal topic name. */
const TOPIC = /^[\w.-]{1,249}$/

/** Each feed costs a search for working records, and a trial has too few records for more feeds. */
const MAX_FEEDS = 12
/** A service that reads more than `MAX_FEEDS` topics gets only this many feeds. */
const REPRESENTATIVES = 4

const literalsIn = ({ strings }: ProgramCode): readonly string[] => strings.filter(text => TOPIC.test(text))

/** Returns the topics that the source code subscribes to by name. Nothing more is known without a run. */
export function subscribedTopics(service: FoundService): readonly string[] {
  const given = codeOf(service).calls.flatMap(({ of, items: [first] }) => {
    if (of?.text === 'EventPattern' || of?.text === 'MessagePattern') return first ?? []
    if (of?.text !== 'subscribe' && of?.text !== 'consume') return []
    return first?.named.get('topic') ?? first?.named.get('topics') ?? []
  })
  return [...new Set(stringsAmong(given.flatMap(itemsOf)))].filter(topic => TOPIC.test(topic))
}

/** Picks topics whose names share few words, since they tend to have different handlers. It avoids failure topics. */
function representatives(topics: readonly string[], count: number): readonly string[] {
  const regular = topics.filter(topic => !isForFailures(topic))
  const left = regular.length > 0 ? regular : [...topics]
  const chosen: string[] = []
  const partsOf = (topic: string): readonly string[] => topic.split(/[._-]/)
  const shared = (topic: string): number => chosen.flatMap(partsOf).filter(word => partsOf(topic).includes(word)).length
  while (chosen.length < count && left.length > 0) chosen.push(left.sort((a, b) => shared(a) - shared(b)).shift()!)
  return chosen
}

export class TopicsLearner implements Learner {
  private readonly service: FoundService
  /** The topics already seen as input. Each is proposed only once, because another learner may remove it. */
  private readonly fed = new Set<string>()

  /** The topics that the service reads, but that were not chosen as feeds. They exist, but get no records. */
  private readonly spare: string[] = []

  /** Guessed topics, which are only created in case the service waits for them. */
  private readonly surmised = new Set<string>()

  constructor(service: FoundService) {
    this.service = service
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const { topics, refusal } = observed
    if (refusal !== undefined) return undefined
    const isTopic = (topic: string): boolean => TOPIC.test(topic) && topic !== NO_TOPIC && !topic.startsWith('__')
    // NestJS reads the responses to its own requests from `.reply` topics: they are no input of the service.
    const reads = [...topics.reads].filter(topic => isTopic(topic) && !topic.endsWith('.reply'))
    // A feed that the service does not read is dropped: a sample may come from a topic with another name.
    const given = draft.feeds.filter(
      ({ topic }) => reads.length === 0 || this.fed.has(topic) || topics.reads.has(topic),
    )
    const added = reads.filter(topic => !this.fed.has(topic))
    for (const topic of added) this.fed.add(topic)
    const chosen = this.fed.size > MAX_FEEDS ? representatives(added, REPRESENTATIVES - draft.feeds.length) : added
    this.spare.push(...added.filter(topic => !chosen.includes(topic)))
    const fresh = chosen.filter(topic => !given.some(feed => feed.topic === topic))
    const feeds = [...given, ...fresh.map(topic => ({ topic, fields: {} }))]
    // A client that does not create topics waits until they exist, and a pattern matches only existing topics.
    const isWaiting = reads.length === 0 || draft.feeds.some(({ topic }) => !topics.reads.has(topic))
    const awaited = isWaiting ? [...topics.lookedUp, ...this.reported(observed)] : []
    const matching = this.fed.size === 0 || added.length > 0 ? this.matching(draft) : []
    const known =
      reads.length === 0
        ? draft.writes
        : draft.writes.filter(
            topic => !added.includes(topic) && (!this.surmised.has(topic) || topics.lookedUp.has(topic)),
          )
    const deadLetterTopics = added.length > 0 ? this.deadLetters(draft, reads, topics.lookedUp) : []
    const replies = [...topics.lookedUp].filter(topic => topic.endsWith('.reply'))
    const missing = [...replies, ...topics.missing].filter(topic => !topics.reads.has(topic))
    const unread = [...awaited, ...this.siblings(awaited), ...matching, ...deadLetterTopics, ...missing].filter(
      topic => !this.fed.has(topic),
    )
    // A topic whose name contains a record's id is left out, because the name changes in each trial.
    const writes = [...new Set([...known, ...topics.writes, ...unread, ...this.spare])].filter(
      topic => isTopic(topic) && idsIn(topic).size === 0,
    )
    const newTopics = [...fresh, ...writes.filter(topic => !draft.writes.includes(topic))]
    return newTopics.length === 0 && given.length === draft.feeds.length
      ? undefined
      : {
          draft: { ...draft, feeds, writes },
          because: `with topic ${named([...new Set(newTopics.length > 0 ? newTopics : reads)])}`,
        }
  }

  tell(_: Draft, observed: Observed) {
    const why = 'get no records, since it reads too many topics. To check one, move it from `writes` to `feeds`'
    return { assumes: topicsLeftOut(this.spare, observed, why) }
  }

  /** Finds missing topics in the service's output. A request for all topics does not show which ones a client needs. */
  private reported(observed: Observed): readonly string[] {
    const words = new Set(wordsOf(observed).match(/[\w.-]*\w/g))
    return words.size === 0 ? [] : topicsIn(codeOf(this.service)).filter(topic => words.has(topic))
  }

  /** Guesses further topics with the same prefixes. A service that asks for topics one by one would cost many runs. */
  private siblings(awaited: readonly string[]): readonly string[] {
    if (awaited.length < 3 || this.surmised.size > 0) return []
    const startOf = (name: string): string | undefined => /^\w+?[._-]/.exec(name)?.[0]
    const starts = new Set(awaited.flatMap(topic => startOf(topic) ?? []))
    const alike = literalsIn(codeOf(this.service, ownFiles(this.service))).filter(name =>
      starts.has(startOf(name) ?? ''),
    )
    for (const topic of [...subscribedTopics(this.service), ...alike])
      if (!namesDeadLetters(topic)) this.surmised.add(topic)
    return [...this.surmised]
  }

  /** Returns topics for each subscription by pattern: matching names from the project, or else a made-up name. */
  private matching({ env }: Draft): readonly string[] {
    const code = codeOf(this.service)
    return topicPatterns(code, env).flatMap(pattern => {
      const names = [...literalsIn(code), ...Object.values(env)].filter(
        name => /\w[._-]\w/.test(name) && pattern.test(name),
      )
      return names.length > 0 && !pattern.test('a.b') ? [...new Set(names)].slice(0, 3) : (nameFor(pattern) ?? [])
    })
  }

  prepare(draft: Draft): Draft {
    const patterns = topicPatterns(codeOf(this.service), draft.env)
    const others = (draft.offers ?? []).filter(({ field }) => field !== 'lateTopics')
    const fed = draft.feeds.map(({ topic }) => topic)
    return { ...draft, offers: [...others, ...lateTopicOffer(patterns, fed)] }
  }

  /**
   * Finds dead-letter topics, which may only be written under faults. A record there would seem lost if the trial did
   * not read the topic.
   */
  private deadLetters({ env }: Draft, reads: readonly string[], lookedUp: ReadonlySet<string>): readonly string[] {
    const code = codeOf(this.service, ownFiles(this.service))
    return [...deadLetterTopicsIn(code, Object.entries(env), reads), ...lookedUp].filter(namesDeadLetters)
  }
}
