/** Prints the result of `trial check`: the verdict first, then the findings as text; or everything as JSON. */
import type { CheckResult, ExplanationStep } from '../../../checkers/contract.ts'
import { elleName } from '../../../checkers/isolation/elle-names.ts'
import { show } from '../../../checkers/show.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import type { CliOutput } from '../output.ts'
import type { CheckOutcome, CheckRequest } from './check-request.ts'
import { count } from '../../base/words.ts'

const CUT = { time: 'the time was up', interrupt: 'it was interrupted', memory: 'memory ran out' } as const

export function printCheck(request: CheckRequest, outcome: CheckOutcome, json: boolean, output: CliOutput): void {
  const { verdict, operations, notes = [], results, cut } = outcome
  const ofKafka = request.checkers.some(name => name.startsWith('kafka'))
  const owed = results.find(result => result.owed !== undefined)?.owed ?? [...guaranteesFor(request.guarantees).owed]
  if (json) {
    output.line(
      JSON.stringify(
        {
          verdict,
          operations,
          ...(ofKafka ? { owed } : {}),
          ...(request.model === undefined ? {} : { model: request.model }),
          independent: outcome.independent,
          ...(notes.length === 0 ? {} : { notes }),
          ...(cut === undefined ? {} : { interrupted: { why: cut.why, doing: cut.doing } }),
          results,
        },
        null,
        2,
      ),
    )
    return
  }
  const judged = request.model === undefined ? `checker ${request.checkers.join(', ')}` : `model ${request.model}`
  output.line(
    `${output.style(verdict === 'valid' ? 'green' : verdict === 'invalid' ? 'red' : 'yellow', verdict)}: ` +
      `${count(operations, 'operation')}, ` +
      `${ofKafka ? `guarantees ${verdict === 'unknown' ? 'required' : 'enforced'}: ${owed.join(', ')}` : judged}` +
      (outcome.independent ? ', keys checked separately' : ''),
  )
  if (cut !== undefined)
    output.line(
      `  ended early, ${CUT[cut.why]}${results.some(({ reason }) => reason === cut.doing) ? '' : `; ${cut.doing}`}`,
    )
  for (const note of notes) output.line(`  note: ${note}`)
  for (const result of results) printResult(result, output)
  if (request.isExplained === true) for (const line of results.flatMap(orderLines)) output.line(line)
  // Scripts read standard output, so the order goes there only with --explain.
  else for (const line of results.filter(({ orders }) => orders !== undefined).flatMap(orderLines)) output.warn(line)
}

function orderLines({ checker, verdict, orders }: CheckResult): readonly string[] {
  if (verdict !== 'valid') return []
  if (orders === undefined) return [`\n${checker}: no order is printed, because this checker looks for none.`]
  return orders.flatMap(({ key, steps }) => {
    const where = key === null ? '' : ` of key ${show(key)}`
    if (steps === null) return [`\nNo order${where} was found within the budget; it exists all the same.`]
    return [`\nAn order${where} that explains every response:`, ...steps.map(stepLine)]
  })
}

const stepLine = ({ text, operation }: ExplanationStep, index: number): string =>
  `  ${index + 1}. ${text}${operation === undefined ? '' : ` (operation ${operation})`}`

function printResult(result: CheckResult, output: CliOutput): void {
  if (result.reason !== undefined) output.line(`  unknown: ${result.reason}`)
  for (const [anomaly, count] of Object.entries(result.counts)) {
    if (count === 0) continue
    // Only isolation checkers rule out consistency models, and only they have names in common with Elle.
    const elles = result.ruledOut === undefined ? undefined : elleName(anomaly)
    const allowed = (result.bad?.[anomaly] ?? 0) > 0 ? '' : ' (allowed by this configuration)'
    output.line(`  ${count} ${anomaly}${elles === undefined ? '' : `, in Elle ${elles}`}${allowed}`)
  }
  for (const finding of result.findings.filter(({ status }) => status === 'bad')) {
    output.line(`\n${finding.anomaly}: ${finding.title}`)
    for (const line of finding.steps.map(stepLine)) output.line(line)
    output.line(`  ${finding.contradiction}`)
  }
}
