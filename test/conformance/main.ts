/**
 * `npm run conform`: holds the same conversations with Apache Kafka and with the simulated cluster, and compares the
 * responses field by field. Exit code 1: they differ, and docs/internals/simulation.md gives no reason.
 *
 * The tests compare with recorded responses, which fit only the request generators that they were recorded with. After
 * changing one, record them again:
 *   npm run conform -- --conversations 720 \
 *     --record test/conformance/recorded/kafka-4.3.1.json.gz
 *   npm run conform -- --only $(cat test/conformance/recorded/once-different.txt) \
 *     --record test/conformance/recorded/once-different.json.gz
 *   npm run conform -- --metadata zookeeper --conversations 240 \
 *     --record test/conformance/recorded/kafka-3.9.1.json.gz
 *   npm run conform -- --only $(cat test/conformance/recorded/once-different-3.9.txt) \
 *     --record test/conformance/recorded/once-different-3.9.json.gz
 */
import { Command, Option } from 'commander'
import { TrialError } from '../../src/base/trial-error.ts'
import { METADATA_MODES, type MetadataMode } from '../../src/config/cluster.ts'
import { compare, kindOf } from './compare.ts'
import type { Conversation } from './conversation.ts'
import { Coverage } from './coverage.ts'
import type { Transcript } from './dialogue.ts'
import { CALM, describe, type Finding, shrink, summarize } from './findings.ts'
import { KafkaSide } from './kafka-side.ts'
import { MODES } from './modes.ts'
import { readRecording, type Recording, writeRecording } from './recording.ts'
import { simulate } from './simulated-side.ts'
import { conversationOf, seedsOf, THEMES_OF } from './themes.ts'

const NAMES = [...new Set(METADATA_MODES.flatMap(mode => THEMES_OF[mode].map(({ name }) => name)))]
const QUICK = { pauseMs: 200, together: 24 }
/** Conversations that share one restart. */
const ROUND = 2_500
/**
 * Kafka must answer differently in each of these runs before that counts. The last holds one conversation at a time: a
 * broker verifies the transactions of several producers in one request, and translates errors for the first of them.
 */
const CONFIRMATIONS = [CALM, { ...CALM, together: 1 }]
const MAX_SHRUNK = 10

const options = new Command('conform')
  .description('does the simulated cluster answer as Apache Kafka does?')
  .option('--conversations <N>', 'how many', '1000')
  .option('--seed <BASE>', 'base seed', 'conform')
  .addOption(
    new Option('--metadata <MODE>', 'KRaft against Kafka 4.3, or ZooKeeper against 3.9').choices(METADATA_MODES),
  )
  .addOption(new Option('--themes <NAMES...>', 'what they are about (default: all of the mode)').choices(NAMES))
  .option('--only <SEEDS...>', 'hold only these conversations, such as conform/log/17')
  .option('--record <FILE>', "keep Kafka's answers in this file")
  .option('--against <FILE>', "compare with Kafka's answers in this file; needs no JVM")
  .option('--bail', 'with --against: stop at the first difference')
  .option('--no-shrink', 'print differing conversations at once, without asking Kafka again')
  .parse()
  .opts<{
    conversations: string
    seed: string
    metadata?: MetadataMode
    themes?: string[]
    only?: string[]
    record?: string
    against?: string
    shrink: boolean
    bail?: true
  }>()

/** Compares, and counts what was seen. */
class Tally {
  readonly coverage = new Coverage()
  readonly explained = new Map<string, number>()
  readonly findings = new Map<string, Finding[]>()

  add(conversation: Conversation, kafka: Transcript, simulated: Transcript): void {
    const { difference, explained, agreed } = compare(kafka, simulated, conversation.metadata)
    for (const exchange of kafka.slice(0, agreed)) this.coverage.add(exchange)
    for (const reason of new Set(explained)) this.explained.set(reason, (this.explained.get(reason) ?? 0) + 1)
    if (difference === undefined) return
    const kind = kindOf(difference)
    this.findings.set(kind, [...(this.findings.get(kind) ?? []), { conversation, kafka, difference }])
  }
}

/** Kafka's responses depend on the timing of its threads, too. Where they differ, it is asked again. */
async function converse(kafka: KafkaSide, conversations: readonly Conversation[], tally: Tally): Promise<Recording> {
  const answers = await kafka.hold(conversations, QUICK)
  const simulated: Transcript[] = []
  for (const conversation of conversations) simulated.push(await simulate(conversation))
  const differing = (): number[] =>
    [...conversations.keys()].filter(
      at => compare(answers[at]!, simulated[at]!, conversations[at]!.metadata).difference !== undefined,
    )
  const atFirst = differing().length
  for (const [at, { seed, metadata }] of conversations.entries()) {
    const { difference } = compare(answers[at]!, simulated[at]!, metadata)
    if (difference !== undefined) console.log(`${seed} differs at the first try: ${summarize(difference)}`)
  }
  for (const pace of options.shrink ? CONFIRMATIONS : []) {
    const indices = differing()
    const again = await kafka.hold(
      indices.map(at => conversations[at]!),
      pace,
    )
    indices.forEach((at, index) => (answers[at] = again[index]!))
  }
  console.log(
    `${conversations.length} conversations; ${atFirst - differing().length} agreed only when Kafka was asked again`,
  )
  conversations.forEach((conversation, at) => tally.add(conversation, answers[at]!, simulated[at]!))
  return new Map(conversations.map(({ seed }, at) => [seed, answers[at]!]))
}

/** Seeds name their mode, so `--only` and `--against` need no `--metadata`. */
function modeOf(conversations: readonly Conversation[]): MetadataMode {
  const mode = options.metadata ?? conversations[0]?.metadata ?? 'kraft'
  const other = conversations.find(({ metadata }) => metadata !== mode)
  if (other === undefined) return mode
  throw new TrialError('usage', `${other.seed} is not of the mode ${mode}`, 'compare one mode at a time')
}

/** @returns the conversations that were compared */
async function compareWithKafka(tally: Tally): Promise<Conversation[]> {
  const { only, seed, metadata = 'kraft', themes, conversations } = options
  const all = (only ?? seedsOf(seed, metadata, themes, Number(conversations))).map(conversationOf)
  const kafka = new KafkaSide(MODES[modeOf(all)].setup)
  try {
    const recording = new Map<string, Transcript>()
    for (let from = 0; from < all.length; from += ROUND)
      for (const entry of await converse(kafka, all.slice(from, from + ROUND), tally)) recording.set(...entry)
    if (options.record !== undefined) writeRecording(options.record, recording)
    for (const same of options.shrink ? [...tally.findings.values()].slice(0, MAX_SHRUNK) : [])
      same[0] = await shrink(tries => kafka.hold(tries, CALM), same[0]!)
    return all
  } finally {
    kafka.close()
  }
}

async function compareWithRecording(file: string, tally: Tally): Promise<Conversation[]> {
  const recorded = [...readRecording(file, options.only)]
    .map(([seed, kafka]) => [conversationOf(seed), kafka] as const)
    .filter(([{ theme }]) => options.themes?.includes(theme) ?? true)
    .slice(0, options.only?.length ?? Number(options.conversations))
  modeOf(recorded.map(([conversation]) => conversation))
  const compared: Conversation[] = []
  for (const [conversation, kafka] of recorded) {
    if (options.bail === true && tally.findings.size > 0) break
    tally.add(conversation, kafka, await simulate(conversation))
    compared.push(conversation)
  }
  for (const same of tally.findings.values()) same.sort((a, b) => a.difference.at - b.difference.at)
  return compared
}

try {
  const tally = new Tally()
  const { against } = options
  const compared = await (against === undefined ? compareWithKafka(tally) : compareWithRecording(against, tally))
  console.log(tally.coverage.lines(modeOf(compared)).join('\n'))
  for (const [reason, times] of tally.explained) console.log(`explained, in ${times} conversations: ${reason}`)
  const findings = [...tally.findings.values()].sort((a, b) => b.length - a.length)
  for (const same of findings) console.log(describe(same))
  const different = findings.flat().length
  console.log(
    `${compared.length} conversations, ${different} with an unexplained difference, of ${findings.length} kinds`,
  )
  process.exitCode = different === 0 ? 0 : 1
} catch (error) {
  if (!(error instanceof TrialError)) throw error
  console.error(`error: ${error.message}\nhint: ${error.hint}`)
  process.exitCode = 64
}
