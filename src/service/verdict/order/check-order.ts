/** Checks that the steps of each key take effect in order, and that their outputs stay in one partition. */
import { orderedFeedsOf } from '../../definition/feeds/options.ts'
import type { Check } from '../check.ts'
import { checkKeyOrder, OUT_OF_ORDER } from './key-order.ts'
import { recordSequences } from './ordered-steps.ts'
import { checkSplitKeys } from './split-keys.ts'

export const checkOrder: Check = ({ definition, trial, run, steps, baseline, sinks }) => {
  const isResult = (sink: string): boolean => sinks.of(sink).role === 'result' && !run.intermediate.has(sink)
  // An unlisted topic that is only written after a fault may hold dead letters or alerts, which need no order.
  const isKnownResult = (sink: string): boolean =>
    isResult(sink) && (baseline.used.includes(sink) || sinks.of(sink).entry !== undefined)
  const { findings, risks, pairs, pairsBySink } = checkKeyOrder(definition, trial, isResult)
  const sequences = recordSequences({ ...definition, ordered: true }, trial.log, trial.input.broken)
  const split = checkSplitKeys(definition, run, sequences, isKnownResult)
  const hasOrder = orderedFeedsOf(definition).length > 0 || steps.some(step => step.request && step.isRequired)
  return {
    findings: [...findings, ...split.findings],
    risks: definition.allowed.includes(OUT_OF_ORDER) ? [] : [...risks, ...split.risks],
    counts: {
      ...(hasOrder && { orderedPairs: pairs }),
      ...(Object.keys(pairsBySink).length > 0 && { orderedPairsBySink: pairsBySink }),
    },
  }
}
