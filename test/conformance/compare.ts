/** Finds the first field in which the responses of the two clusters differ. */
import type { MetadataMode } from '../../src/config/cluster.ts'
import type { Exchange, Transcript } from './dialogue.ts'
import { explanationOf } from './explained.ts'
import type { Plain } from './placeholders.ts'

export interface Difference {
  /** Index of the exchange. */
  readonly at: number
  readonly exchange: Exchange
  /** Such as `topics.partitions.errorCode`. */
  readonly path: string
  /** The `name` of the innermost structure around the field that has one. */
  readonly name: Plain | undefined
  readonly kafka: Plain | undefined
  readonly simulated: Plain | undefined
}

export interface Comparison {
  /** The first one that has no explanation. What follows it may only be its consequence. */
  readonly difference: Difference | undefined
  /** Reasons of the differences before it. */
  readonly explained: readonly string[]
  /** Number of exchanges, from the first on, that were compared and agree. */
  readonly agreed: number
}

export function compare(kafka: Transcript, simulated: Transcript, mode: MetadataMode = 'kraft'): Comparison {
  const explained: string[] = []
  for (const [at, exchange] of kafka.entries()) {
    for (const field of differingFields(exchange.answer, simulated[at]!.answer, '')) {
      const difference = { at, exchange, ...field }
      const explanation = explanationOf(difference, simulated, mode)
      if (explanation === undefined) return { difference, explained, agreed: at }
      explained.push(explanation.reason)
      if (explanation.partsWays === true) return { difference: undefined, explained, agreed: at }
    }
  }
  return { difference: undefined, explained, agreed: kafka.length }
}

/** Differences with the same kind probably have the same cause. */
export function kindOf({ exchange, path, kafka, simulated }: Difference): string {
  const shown = (value: Plain | undefined): string => (typeof value === 'object' ? '...' : String(value))
  const hasFewValues = path === '' || /errorCode$/i.test(path)
  return `${exchange.api} ${path}${hasFewValues ? ` ${shown(kafka)}, not ${shown(simulated)}` : ''}`
}

type Field = Pick<Difference, 'path' | 'name' | 'kafka' | 'simulated'>

function* differingFields(
  kafka: Plain | undefined,
  simulated: Plain | undefined,
  path: string,
  name?: Plain,
): Iterable<Field> {
  if (typeof kafka !== 'object' || typeof simulated !== 'object' || kafka === null || simulated === null) {
    if (kafka !== simulated) yield { path, name, kafka, simulated }
  } else if (Array.isArray(kafka) && Array.isArray(simulated)) {
    if (kafka.length !== simulated.length) yield { path, name, kafka, simulated }
    else for (const [index, element] of kafka.entries()) yield* differingFields(element, simulated[index], path, name)
  } else {
    const one = kafka as Readonly<Record<string, Plain>>
    const other = simulated as Readonly<Record<string, Plain>>
    // An error explains the other fields.
    const fields = Object.keys(one!).sort((a, b) => Number(b === 'errorCode') - Number(a === 'errorCode'))
    for (const field of fields)
      yield* differingFields(one![field], other![field], path === '' ? field : `${path}.${field}`, one!.name ?? name)
  }
}
