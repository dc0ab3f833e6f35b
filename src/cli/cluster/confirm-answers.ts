/**
 * `trial confirm` for a failure of a user's cluster: runs its plan on real brokers, and compares both answers for each
 * topic. The plan has Kafka's own timeouts and no narrow window, so it runs as it is, and a survival can be confirmed
 * too.
 */
import type { TopicAnswer } from '../../../reports/cluster/cluster-report.ts'
import { recordWords, writeWords } from '../../../reports/cluster/cluster-words.ts'
import { probe } from '../../../workloads/probe/probe.ts'
import { fitToKafka } from '../../backend/kafka/fit-plan.ts'
import { findKafka, type InstallOptions } from '../../backend/kafka/jvm/kafka-install.ts'
import { openKafka } from '../../backend/kafka/jvm/open-kafka.ts'
import { LearnedPlacement } from '../../backend/kafka/topic-creation.ts'
import {
  type ComparedAnswers,
  compareAnswers,
  obstacleToRealBrokers,
} from '../../campaign/subjects/cluster-config/real-answers.ts'
import { answersOf } from '../../campaign/subjects/cluster-config/topic-answers.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Outcome } from '../../base/outcome.ts'
import { runOnKafka } from '../../trial/confirm/run-on-kafka.ts'
import { runPlan } from '../../trial/run-plan.ts'
import { confirmOutcome } from '../confirm-outcome.ts'
import type { CliOutput } from '../output.ts'
import { table } from '../../base/text/table.ts'

interface ConfirmOptions {
  readonly install: InstallOptions
  readonly tries: number
  readonly signal: AbortSignal
}

interface Attempt extends ComparedAnswers {
  readonly kafka: string | null
  readonly tries: number
}

export async function confirmAnswers(plan: Plan, options: ConfirmOptions, output: CliOutput): Promise<Outcome> {
  const reason = obstacleToRealBrokers(plan)
  const attempt: Attempt =
    reason === undefined
      ? await tryOnKafka(plan, options, output)
      : { answer: 'unknown', agrees: null, reason, topics: [], kafka: null, tries: 0 }
  const lines = comparisonLines(attempt)
  const message = `${attempt.answer}: ${attempt.reason}`
  output.line(output.style(attempt.answer === 'seen' ? 'red' : 'yellow', message))
  for (const line of lines) output.row(line)
  return confirmOutcome(attempt, { name: 'real brokers', message, details: lines.join('\n') })
}

/** Ends with the first run that agrees with the simulation. */
async function tryOnKafka(plan: Plan, { install, tries, signal }: ConfirmOptions, output: CliOutput): Promise<Attempt> {
  findKafka(install)
  const simulated = answersOf(plan, runPlan(plan, probe, { checkers: [], coverage: false }))
  const group = await openKafka(install)
  try {
    const attempts: Attempt[] = []
    while (attempts.length < tries && attempts.at(-1)?.agrees !== true) {
      const began = Date.now()
      const what = `try ${attempts.length + 1} of ${tries}`
      const onTick = (): void => {
        signal.throwIfAborted()
        output.progress(`${what}, on Kafka ${group.kafka.version}: ${Math.round((Date.now() - began) / 1_000)} s`)
      }
      const run = await runOnKafka(fitToKafka(plan), probe, { group, placement: new LearnedPlacement(), onTick })
      const compared = compareAnswers(simulated, answersOf(run.plan, run.result), run.doubt)
      attempts.push({ ...compared, kafka: run.version, tries: attempts.length + 1 })
      if (compared.agrees !== true) output.note(`${what}: ${compared.reason}`)
      // A later run without that harm would refute nothing.
      if (compared.hasNewHarm === true) break
    }
    return attempts.findLast(({ agrees }) => agrees !== null) ?? attempts.at(-1)!
  } finally {
    await group.close()
  }
}

function comparisonLines({ topics, kafka }: Attempt): string[] {
  const words = ({ records, writes }: TopicAnswer): string => `${recordWords(records).word}, ${writeWords(writes).word}`
  const rows = topics.map(({ topic, simulated, real }) => [topic, words(simulated), words(real)])
  return rows.length === 0 ? [] : table(['topic', 'simulated', `Apache Kafka ${kafka}`], rows)
}
