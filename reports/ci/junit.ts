/**
 * Writes the test cases of a campaign or a single run as JUnit XML. The callers decide what becomes a test case. The
 * file contains no times, so reruns are byte-identical.
 */
import { breakCommands, showInvisible } from '../../src/base/text/plain-text.ts'
import { NOT_YOUR_CODE } from '../cluster-bug-words.ts'
import type { ReportModel } from '../report-model.ts'

export interface JunitCase {
  readonly name: string
  readonly failure?: { readonly message: string; readonly text: string }
  readonly skipped?: string
  /** Details of a case that has not failed. */
  readonly output?: string
  /** Why the test could not be checked: viewers do not count it as passed. */
  readonly error?: string
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&apos;',
}
/** Characters that XML 1.0 cannot hold, not even escaped, and that `showInvisible` leaves. */
const NOT_IN_XML = /[\ufffe\uffff]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g

const referenceTo = (character: string): string => `&#${character.charCodeAt(0)};`

/** Escapes text for XML, and breaks commands to CI services, which a service could execute when it prints the file. */
const escapeXml = (text: string): string =>
  breakCommands(
    showInvisible(text)
      .replace(/[&<>"']/g, character => ENTITIES[character]!)
      .replace(NOT_IN_XML, '?'),
    referenceTo,
  )

/** Parsers turn line ends of an attribute into spaces unless they are references. */
const escapeAttribute = (text: string): string => escapeXml(text).replace(/[\n\t]/g, referenceTo)

export function junitXml(suite: string, cases: readonly JunitCase[]): string {
  const count = (outcome: 'failure' | 'skipped' | 'error'): number =>
    cases.filter(one => one[outcome] !== undefined).length
  const errors = count('error')
  const attributes = [
    `name="${escapeAttribute(suite)}" tests="${cases.length}" failures="${count('failure')}"`,
    ...(errors === 0 ? [] : [`errors="${errors}"`]),
    `skipped="${count('skipped')}"`,
  ]
  const body = cases.map(
    one =>
      `    <testcase classname="${escapeAttribute(suite)}" name="${escapeAttribute(one.name)}">${resultOf(one)}</testcase>`,
  )
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites>\n  <testsuite ${attributes.join(' ')}>\n${body.join('\n')}\n  </testsuite>\n</testsuites>\n`
}

function resultOf({ failure, error, skipped, output }: JunitCase): string {
  if (failure !== undefined)
    return `<failure message="${escapeAttribute(failure.message)}">${escapeXml(failure.text)}</failure>`
  const details = output === undefined ? '' : `<system-out>${escapeXml(output)}</system-out>`
  if (error !== undefined) return `<error message="${escapeAttribute(error)}"/>${details}`
  return skipped === undefined ? details : `<skipped message="${escapeAttribute(skipped)}"/>${details}`
}

/** Returns the JUnit outcome of a single run. `text` is its summary for the terminal. */
export function outcomeOfRun({ verdict }: ReportModel, text: string): Omit<JunitCase, 'name'> {
  const message = verdict.whatBroke
  if (verdict.isClusterBug === true) return { skipped: `${NOT_YOUR_CODE}: ${message}`, output: text }
  if (verdict.risk !== undefined && verdict.badge !== 'VALID') return { skipped: `risk: ${message}`, output: text }
  if (verdict.badge === 'UNKNOWN') return { error: message }
  if (verdict.badge !== 'VALID') return { failure: { message, text } }
  return verdict.warnings === undefined ? {} : { output: text }
}
