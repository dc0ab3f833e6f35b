/** Learns the topics of a service from its requests to the brokers. */
import { idsIn } from '../../service/traces.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { deadLetterTopicsIn, namesDeadLetters } from '../dead-letters.ts'
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { itemsOf, stringsAmong } from '../parsers/code/syntax.ts'
import { named, wordsOf } from '../progress.ts'
import { isForFailures } from '../records/outcome.ts'
import { topicsIn } from '../source-topics.ts'
import { codeOf, type FoundService, ownFiles } from '../survey.ts'
import { NO_TOPIC } from '../try-draft.ts'
import { lateTopicOffer, nameFor, topicPatterns } from './topic-patterns.ts'

/** Kafka's rule for names. */
const TOPIC = /^[\w.-]{1,249}$/

/** Each costs a search for its records, and a trial has too few records for more. */
const MAX_FEEDS = 12
/** Of a service that reads more than that. */
const REPRESENTATIVES = 4

const literalsIn = ({ strings }: ProgramCode): readonly string[] => strings.filter(text => TOPIC.test(text))

/** Those that stand in the calls of a client: all that is known without a try. */
export function subscribedTopics(service: FoundService): readonly string[] {
  const given = codeOf(service).calls.flatMap(({ of, items: [first] }) => {
    if (of?.text === 'EventPattern' || of?.text === 'MessagePattern') return first ?? []
    if (of?.text !== 'subscribe' && of?.text !== 'consume') return []
    return first?.named.get('topic') ?? first?.named.get('topics') ?? []
  })
  return [...new Set(stringsAmong(given.flatMap(itemsOf)))].filter(topic => TOPIC.test(topic))
}

/** Topics whose names share few words, since those tend to have different handlers. None that is for failures. */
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
  /** Each is proposed once: another learner may take it out. */
  private readonly fed = new Set<string>()

  /** Those that it reads beyond `MAX_FEEDS`. They exist, but get no records. */
  private readonly spare: string[] = []

  /** They only exist in case the service waits for them. */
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
    // A sample may name a topic that has another name here.
    const given = draft.feeds.filter(
      ({ topic }) => reads.length === 0 || this.fed.has(topic) || topics.reads.has(topic),
    )
    const added = reads.filter(topic => !this.fed.has(topic))
    for (const topic of added) this.fed.add(topic)
    const chosen = this.fed.size > MAX_FEEDS ? representatives(added, REPRESENTATIVES - draft.feeds.length) : added
    this.spare.push(...added.filter(topic => !chosen.includes(topic)))
    const fresh = chosen.filter(topic => !given.some(feed => feed.topic === topic))
    const feeds = [...given, ...fresh.map(topic => ({ topic, fields: {} }))]
    // A client that creates no topics gets no further while they do not exist, nor does a pattern match any.
    const isWaiting = reads.length === 0 || draft.feeds.some(({ topic }) => !topics.reads.has(topic))
    const awaited = isWaiting ? [...topics.lookedUp, ...this.reported(observed)] : []
    const matching = this.fed.size === 0 || added.length > 0 ? this.matching(draft) : []
    const known =
      reads.length === 0
        ? draft.writes
        : draft.writes.filter(
            topic => !added.includes(topic) && (!this.surmised.has(topic) || topics.lookedUp.has(topic)),
          )
    const letters = added.length > 0 ? this.deadLetters(draft, reads, topics.lookedUp) : []
    const missing = [...topics.lookedUp].filter(topic => !topics.reads.has(topic) && topic.endsWith('.reply'))
    const unread = [...awaited, ...this.siblings(awaited), ...matching, ...letters, ...missing].filter(
      topic => !this.fed.has(topic),
    )
    // A topic that is named after a record is another one in each trial.
    const writes = [...new Set([...known, ...topics.writes, ...unread, ...this.spare])].filter(
      topic => isTopic(topic) && idsIn(topic).size === 0,
    )
    const news = [...fresh, ...writes.filter(topic => !draft.writes.includes(topic))]
    return news.length === 0 && given.length === draft.feeds.length
      ? undefined
      : {
          draft: { ...draft, feeds, writes },
          because: `with topic ${named([...new Set(news.length > 0 ? news : reads)])}`,
        }
  }

  tell() {
    if (this.spare.length === 0) return {}
    const why = 'get no records, since it reads too many topics. To check one, move it from `writes` to `feeds`'
    return { assumes: [`unchecked ${named(this.spare)}: ${why}`] }
  }

  /** A client may ask for all topics at once. Then only its output says which of them it misses. */
  private reported(observed: Observed): readonly string[] {
    const words = new Set(wordsOf(observed).match(/[\w.-]*\w/g))
    return words.size === 0 ? [] : topicsIn(codeOf(this.service)).filter(topic => words.has(topic))
  }

  /** A service that asks for one topic after the other would take a try for every few of them. */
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

  /** For each subscription by pattern, the names of the project that match it, or one that is made from it. */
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

  /** Only faults may lead there. A record in a topic that the trial does not read would seem lost. */
  private deadLetters({ env }: Draft, reads: readonly string[], lookedUp: ReadonlySet<string>): readonly string[] {
    const code = codeOf(this.service, ownFiles(this.service))
    return [...deadLetterTopicsIn(code, Object.entries(env), reads), ...lookedUp].filter(namesDeadLetters)
  }
}
