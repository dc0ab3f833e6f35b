/** Decides whether a cluster meets what `--require` asks for. */
import type { ClusterCell, ClusterRow, RequiredResult } from '../../../../reports/cluster/cluster-report.ts'
import { className } from '../../../../reports/cluster/cluster-words.ts'
import {
  type FailureGroup,
  isInternalTopic,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../config/described-cluster.ts'
import type { ClusterTrials } from './try-failures.ts'

export interface Requirement {
  readonly group: FailureGroup
  /** Writes may stop. */
  readonly isOnlyLoss: boolean
}

type Problem = readonly [verdict: 'invalid' | 'unknown', reason: string]

export function checkRequirement(
  { group, isOnlyLoss }: Requirement,
  rows: readonly Pick<ClusterRow, 'group' | 'label' | 'cells'>[],
  { impossible, cluster, classes }: Pick<ClusterTrials, 'impossible' | 'cluster' | 'classes'>,
): RequiredResult {
  const own = rows.filter(row => row.group === group)
  const needed = isOnlyLoss ? [] : [OFFSETS_TOPIC, ...(cluster.hasTransactions ? [TRANSACTIONS_TOPIC] : [])]
  const nameOf = ({ topic }: ClusterCell): string =>
    isInternalTopic(topic) ? topic : className(classes.find(({ name }) => name === topic)!)
  const problems = [
    ...needed.flatMap((name): Problem[] => (impossible.has(name) ? [['invalid', impossible.get(name)!]] : [])),
    ...own.flatMap(({ label, cells }) =>
      cells.flatMap(cell =>
        problemsOf({ ...cell, topic: nameOf(cell) }, isOnlyLoss).map(([verdict, why]): Problem => [
          verdict,
          `${label}: ${why}`,
        ]),
      ),
    ),
  ]
  const broken = problems.filter(([verdict]) => verdict === 'invalid')
  const deciding = broken.length > 0 ? broken : problems
  return {
    requirement: isOnlyLoss ? `${group}:loss` : group,
    verdict: deciding[0]?.[0] ?? 'valid',
    reasons: [...new Set(deciding.map(([, reason]) => reason))],
  }
}

function problemsOf({ topic, records, writes }: ClusterCell, isOnlyLoss: boolean): Problem[] {
  return (isOnlyLoss ? [records] : [records, writes]).flatMap((answer): Problem[] => {
    if (answer.outcome === 'lost') return [['invalid', `acknowledged writes to ${topic} are lost`]]
    if (answer.outcome === 'stop') return [['invalid', `writes to ${topic} stop`]]
    return 'reason' in answer ? [['unknown', answer.reason]] : []
  })
}
