/**
 * Finds the regular expressions by which a service subscribes to topics, and makes up matching topic names. `trial
 * init` needs such names, because a pattern matches nothing in an empty cluster.
 */
import { quoted } from '../config-text.ts'
import type { Offer } from '../draft.ts'
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, type Expression, isOperation, itemsOf } from '../parsers/code/syntax.ts'

const WILDCARD = /(?:(?<!\\)\.|\\w|\\S|\[[^\]]*\])(?:[+*]|\{\d*,\d*\})/g
const NUMBER = /(?:\\d|\[0-9\])(?:[+*]|\{(\d+)[^}]*\})?/g

/** @param env the service's variables, whose values may be patterns or parts of patterns */
export function topicPatterns(code: ProgramCode, env: Readonly<Record<string, string>>): readonly RegExp[] {
  const written = (one: Expression): string =>
    isOperation(one, '+')
      ? one.items.map(written).join('')
      : one.is === 'string'
        ? one.text
        : (env[one.text] ?? code.constantOf(one) ?? '.*')
  // A pattern is the argument of a NestJS decorator, or a value whose name contains "topic".
  const places = [
    ...code.valuesNamed(/topic/i),
    ...code.callsOf('EventPattern', 'MessagePattern').flatMap(({ items }) => items),
  ]
  const values = places.flatMap(itemsOf).flatMap(one => [one, ...code.valuesOf(one).flatMap(itemsOf)])
  const texts = [
    ...values
      .flatMap(one => (calleeOf(one) === 'RegExp' && one.items[0]) || [])
      .filter(one => one.is === 'string' || isOperation(one, '+'))
      .map(written),
    ...Object.entries(env).flatMap(([name, value]) => (/TOPIC/.test(name) && /[*+^]/.test(value) ? value : [])),
  ]
  return [...new Set(texts)].flatMap(text => {
    try {
      return [new RegExp(text)]
    } catch {
      // The text is not a valid regular expression after all.
      return []
    }
  })
}

/** Makes up a topic name that matches the pattern, with `word` for each wildcard and `number` for digits. */
export function nameFor(pattern: RegExp, word = 'trial', number = '1'): string | undefined {
  const made = pattern.source
    .replace(/^\^|\$$/g, '')
    .replace(/\((?:\?:)?([^|)]*)[^)]*\)\??/g, '$1')
    .replace(NUMBER, (_, length: string | undefined) => number.repeat(Number(length ?? 1)))
    .replace(WILDCARD, word)
    .replaceAll('\\', '')
    .replace(/[._-]$/, `$&${word}`)
  return pattern.test(made) && /^[\w.-]+$/.test(made) ? made : undefined
}

/** Suggests a `lateTopics` setting: a new topic that matches the same pattern as one of the topics in `fed`. */
export function lateTopicOffer(patterns: readonly RegExp[], fed: readonly string[]): readonly Offer[] {
  return patterns.flatMap(pattern => {
    const like = fed.find(topic => pattern.test(topic))
    const names = [nameFor(pattern, 'late', '2'), `${like}-late`]
    const name = names.find(one => one !== undefined && pattern.test(one) && !fed.includes(one))
    if (like === undefined || name === undefined) return []
    const code = `[{ name: ${quoted(name)}, like: ${quoted(like)} }]`
    return [{ field: 'lateTopics', code, does: 'a topic that appears later' }]
  })
}
