/** Confirms differences, shrinks their conversations, and prints them. */
import { compare, type Difference, kindOf } from './compare.ts'
import type { Conversation, Step } from './conversation.ts'
import type { Transcript } from './dialogue.ts'
import { simulate } from './simulated-side.ts'

export interface Finding {
  readonly conversation: Conversation
  readonly kafka: Transcript
  readonly difference: Difference
}

/** Kafka's threads get far more time than in the first run, so that a busy machine makes no difference. */
export const CALM = { pauseMs: 600, together: 8 }
const LONGEST_TEXT = 700
const MAX_SEEDS = 10

/** Leaves out steps while the same kind of difference remains. A restart stays: each would take Kafka many seconds. */
export async function shrink(
  askKafka: (tries: readonly Conversation[]) => Promise<Transcript[]>,
  found: Finding,
): Promise<Finding> {
  if (found.conversation.afterRestart !== undefined) return found
  const withSteps = (steps: readonly Step[]): Conversation => ({ ...found.conversation, steps })
  const thoseThatDiffer = async (tries: readonly Conversation[]): Promise<Finding[]> => {
    const transcripts = await askKafka(tries)
    const same: Finding[] = []
    for (const [index, conversation] of tries.entries()) {
      const { difference } = compare(transcripts[index]!, await simulate(conversation), conversation.metadata)
      if (difference !== undefined && kindOf(difference) === kindOf(found.difference))
        same.push({ conversation, kafka: transcripts[index]!, difference })
    }
    return same
  }
  for (let best = found; ;) {
    const steps = best.conversation.steps.slice(0, best.difference.at + 1)
    const shorter = await thoseThatDiffer(steps.slice(0, -1).map((_, at) => withSteps(steps.toSpliced(at, 1))))
    if (shorter.length === 0) return best
    // Steps that are needless one by one mostly are so together.
    const needed = steps.filter(step => shorter.every(({ conversation }) => conversation.steps.includes(step)))
    best = (await thoseThatDiffer([withSteps(needed)]))[0] ?? shorter[0]!
  }
}

const shown = (value: unknown): string => String(JSON.stringify(value)).slice(0, LONGEST_TEXT)

export function summarize(difference: Difference): string {
  const { at, kafka, simulated } = difference
  return `request ${at + 1}, ${kindOf(difference)} (Kafka ${shown(kafka)}, simulated ${shown(simulated)})`
}

/** Shows the first of these findings, which have one kind, and names the others. */
export function describe(same: readonly Finding[]): string {
  const { conversation, kafka, difference } = same[0]!
  const seeds = same.slice(0, MAX_SEEDS).map(one => one.conversation.seed)
  const exchanges = kafka
    .slice(0, difference.at + 1)
    .flatMap(({ api, version, client, broker, request, answer }, at) => [
      ...(at === conversation.steps.length ? ['  the server restarts'] : []),
      `  client ${client} to broker ${broker}: ${api} v${version} ${shown(request)}`,
      `    Kafka: ${shown(answer)}`,
    ])
  return [
    `DIFFERENT ${kindOf(difference)}: ${same.length} times; repeat with --only ${seeds.join(' ')}`,
    ...exchanges,
    `  ${difference.path || 'answer'}: Kafka ${shown(difference.kafka)}`,
    `  ${difference.path || 'answer'}: simulated ${shown(difference.simulated)}`,
  ].join('\n')
}
