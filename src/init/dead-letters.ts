/**
 * Guesses from their names which topics and tables hold dead letters. `trial init` only turns a guess into a line of
 * the config, which the user can change.
 */
import { namesDeadLetters, suggestsDeadLetters } from '../base/names/dead-letter-names.ts'
import { sinkName } from '../base/names/sink-name.ts'
import { filesIn } from './command/found-command.ts'
import { wordsIn } from '../base/text/identifier-words.ts'
import type { ProgramCode } from './parsers/code/program-code.ts'
import { calleeOf, type Expression, isOperation, stringsAmong } from './parsers/code/syntax.ts'
import { resolved } from '../formats/placeholders.ts'
import { unlessRefused } from './parsers/refused.ts'
import { documentsIn } from './parsers/settings-files.ts'
import { writtenTablesIn } from './parsers/sql.ts'
import type { Project } from './project/project.ts'
import { namesTopic, topicsIn } from './project/source-topics.ts'

const SETTINGS_FILE = /\.(?:ya?ml|properties|toml|ini)$/
/** Matches a legal topic name. */
const TOPIC = /^[a-z\d][\w.-]{0,248}$/i

/**
 * Finds dead-letter topics in the source and the settings, since a run without faults does not write to them. A string
 * counts only where it is used as a topic, because an event type or a counter may have such a name too.
 */
export function deadLetterTopicsIn(
  code: ProgramCode,
  settings: readonly (readonly [key: string, value: string])[],
  reads: readonly string[],
): readonly string[] {
  const isForTopic = (key: string): boolean =>
    namesTopic(key) || namesDeadLetters(wordsIn(key).findLast(word => Number.isNaN(Number(word))) ?? '')
  const values = settings.flatMap(([key, value]) => (isForTopic(key) ? resolved(value, []).split(',') : []))
  const derived = code.expressions
    .flatMap(one => suffixOf(code, one) ?? [])
    .filter(namesDeadLetters)
    .flatMap(suffix => reads.filter(topic => !namesDeadLetters(topic)).map(topic => topic + suffix))
  return [...topicsIn(code), ...values, ...derived].filter(name => suggestsDeadLetters(name) && TOPIC.test(name))
}

/** Returns the suffix `.dlq` of an expression such as `topic + ".dlq"` or `"${app.topic}.dlq"`. */
function suffixOf(code: ProgramCode, expression: Expression): string | undefined {
  const { is, text, items } = expression
  const afterPlaceholder = is === 'string' && text.includes('}') ? text.slice(text.lastIndexOf('}') + 1) : undefined
  const end = isOperation(expression, '+') ? code.constantOf(items.at(-1)) : afterPlaceholder
  return end && '._-'.includes(end[0]!) ? end : undefined
}

/** Returns the keys and values of those settings files below a folder that may name a dead-letter topic. */
export const topicSettingsIn = (project: Project, folder: string): readonly (readonly [string, string])[] =>
  filesIn(project, folder, SETTINGS_FILE)
    .filter(file => suggestsDeadLetters(project.text(file) ?? ''))
    .flatMap(file => unlessRefused(() => documentsIn(file, project.text(file)!).flat()) ?? [])
    .map(({ key, value }) => [key, value])

/** Returns the sink names of the tables and collections in the source whose names suggest dead letters. */
export function deadLetterTablesIn(code: ProgramCode, scripts: readonly string[]): readonly string[] {
  const tables = [...code.strings, ...scripts].filter(suggestsDeadLetters).flatMap(writtenTablesIn)
  const calls = code.calls.filter(call => calleeOf(call).toLowerCase().endsWith('collection'))
  return [
    ...new Set(tables.map(name => sinkName('table', name))),
    ...stringsAmong(calls.map(({ items }) => items[0])).map(name => sinkName('collection', name)),
  ].filter(suggestsDeadLetters)
}
