/** The result of `trial check`, as an `Outcome` with a case for each checker, and as text with the verdict first. */
import type { CheckResult, ExplanationStep } from '../../../checkers/contract.ts'
import { elleName } from '../../../checkers/isolation/elle-names.ts'
import { show } from '../../../checkers/show.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import type { Outcome, OutcomeCase } from '../../base/outcome.ts'
import type { CliOutput } from '../output.ts'
import type { CheckOutcome, CheckRequest } from './check-request.ts'
import { count } from '../../base/text/words.ts'
import { reasonLine } from '../../../checkers/verdict.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'

const CUT = { time: 'the time was up', interrupt: 'it was interrupted', memory: 'memory ran out' } as const
const CUT_CODES: Record<keyof typeof CUT, ReasonCode> = {
  time: 'search-limit',
  interrupt: 'ended-early',
  memory: 'search-limit',
}

export function outcomeOfCheck(request: CheckRequest, checked: CheckOutcome): Outcome {
  const { verdict, operations, independent, notes = [], results, cut } = checked
  const cases = results.map((result): OutcomeCase => {
    const finding = result.findings.find(({ status }) => status === 'bad')
    const message = finding?.title ?? result.reason
    const details = resultLines(result).join('\n')
    return { name: result.checker, status: result.verdict, anomaly: finding?.anomaly, message, details }
  })
  if (cut !== undefined)
    cases.push({ name: 'ended early', status: 'unknown', message: `${CUT[cut.why]}; ${cut.doing}` })
  return {
    summary: `${verdict}: ${scopeOf(request, checked)}`,
    cases,
    warnings: notes,
    json: () => ({
      verdict,
      operations,
      dumps: checked.dumps,
      owed: requiredGuarantees(request, results),
      model: request.model,
      independent,
      notes: notes.length === 0 ? undefined : notes,
      interrupted: cut && { ...cut, reasonCode: CUT_CODES[cut.why] },
      results,
    }),
  }
}

/** Only the checkers for Kafka have guarantees. */
function requiredGuarantees({ checkers, guarantees }: CheckRequest, results: readonly CheckResult[]) {
  if (!checkers.some(name => name.startsWith('kafka'))) return undefined
  return results.find(({ owed }) => owed !== undefined)?.owed ?? [...guaranteesFor(guarantees).owed]
}

function scopeOf(request: CheckRequest, { verdict, operations, results, independent, dumps }: CheckOutcome): string {
  if (request.dumps !== undefined) {
    const sides = dumps && `${count(dumps.input.records, 'input')}, ${count(dumps.output.records, 'output')}`
    return `${sides ?? count(operations, 'record')}, checker ${request.semantics}`
  }
  const required = requiredGuarantees(request, results)
  const checker = request.model === undefined ? `checker ${request.checkers.join(', ')}` : `model ${request.model}`
  const rules = required && `guarantees ${verdict === 'unknown' ? 'required' : 'enforced'}: ${required.join(', ')}`
  return `${count(operations, 'operation')}, ${rules ?? checker}${independent ? ', keys checked separately' : ''}`
}

export function printCheck(request: CheckRequest, checked: CheckOutcome, output: CliOutput): void {
  const { verdict, notes = [], results, cut } = checked
  const colour = verdict === 'valid' ? 'green' : verdict === 'invalid' ? 'red' : 'yellow'
  output.line(`${output.style(colour, verdict)}: ${scopeOf(request, checked)}`)
  if (cut !== undefined)
    output.line(
      `  ended early, ${CUT[cut.why]}${results.some(({ reason }) => reason === cut.doing) ? '' : `; ${cut.doing}`}` +
        ` [${CUT_CODES[cut.why]}]`,
    )
  for (const note of notes) output.line(`  note: ${note}`)
  for (const line of results.flatMap(resultLines)) output.line(line)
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

function resultLines(result: CheckResult): string[] {
  const lines = result.reason === undefined ? [] : [`  unknown: ${reasonLine(result)}`]
  for (const [anomaly, count] of Object.entries(result.counts)) {
    if (count === 0) continue
    // Only isolation checkers rule out consistency models, and only they have names in common with Elle.
    const elles = result.ruledOut === undefined ? undefined : elleName(anomaly)
    const allowed = (result.bad?.[anomaly] ?? 0) > 0 ? '' : ' (allowed by this configuration)'
    lines.push(`  ${count} ${anomaly}${elles === undefined ? '' : `, in Elle ${elles}`}${allowed}`)
  }
  const violations = result.findings
    .filter(({ status }) => status === 'bad')
    .flatMap(one => [`\n${one.anomaly}: ${one.title}`, ...one.steps.map(stepLine), `  ${one.contradiction}`])
  return [...lines, ...violations]
}
