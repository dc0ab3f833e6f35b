/**
 * Recognizes the JSON files that this package writes, whatever their names are. They are masked already, and their
 * seeds, digests and generated input only look like secrets.
 */
import { isFields } from '../../../base/kinds.ts'
import { jsonIn } from '../../definition/feeds/responses.ts'

/** The fields that each format has had in every release. Those of a list are the fields of its items. */
const FORMATS: Readonly<Record<string, readonly string[]>> = {
  'plan file': ['format', 'plan.workload', 'plan.seed', 'plan.operations'],
  plan: ['workload', 'seed', 'operations', 'faults'],
  report: ['schema', 'workload', 'seed', 'verdict', 'reproduce'],
  verdict: ['verdict', 'findings', 'digests'],
  history: ['type', 'f', 'process'],
  corpus: ['corpusFormat', 'plans'],
  snapshot: ['format', 'version', 'brokers', 'topics'],
  'results of a campaign': ['trials', 'valid', 'invalid', 'failures'],
  'results of a check': ['verdict', 'operations', 'results'],
  'results of a corpus': ['name', 'ok', 'digests'],
  'results of trial confirm': ['answer', 'reason', 'tries'],
  'results of trial doctor': ['stages', 'advice', 'log'],
  'results of trial guarantees': ['seed', 'build', 'met', 'rows'],
  'results for a cluster': ['format', 'servers', 'classes'],
  'results of other commands': ['verdict', 'exitCode', 'cases'],
}

const hasField = (data: unknown, path: string): boolean =>
  path.split('.').reduce((inner, key) => (isFields(inner) ? inner[key] : undefined), data) !== undefined

export function isOwnFile(text: string): boolean {
  const items = [jsonIn(text)].flat()
  return (
    items.length > 0 &&
    Object.values(FORMATS).some(paths => items.every(one => paths.every(path => hasField(one, path))))
  )
}
