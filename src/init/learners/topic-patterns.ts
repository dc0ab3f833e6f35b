/** Finds the patterns by which a service subscribes, and names of topics that match them. */
import { quoted } from '../config-text.ts'
import type { Offer } from '../draft.ts'

const REGEXP = String.raw`(?:\/((?:\\.|[^/\n*])(?:\\.|[^/\n])*)\/|new RegExp\(\s*['"\x60]([^'"\x60]+)['"\x60])`
/** In the place of a topic, or under a name that speaks of topics. */
const IN_PLACE = new RegExp(
  String.raw`(?:topics?\w*['"]?\s*(?::\s*RegExp\S*\s*)?[:=]\s*\[?|Pattern\()\s*${REGEXP}`,
  'gi',
)
const NAMED = new RegExp(String.raw`(\w+)\s*(?::\s*RegExp\S*\s*)?[:=]\s*\[?\s*${REGEXP}`, 'g')
const IN_PLACE_OF_TOPIC = /(?:\btopics?\s*:\s*(\[[^\]]*\]|[\w.]+)|Pattern\(\s*([\w.]+))/g
const WILDCARD = /(?:(?<!\\)\.|\\w|\\S|\[[^\]]*\])(?:[+*]|\{\d*,\d*\})/g
const NUMBER = /(?:\\d|\[0-9\])(?:[+*]|\{(\d+)[^}]*\})?/g

/** @param env its values may be patterns, or parts of them */
export function topicPatterns(source: string, env: Readonly<Record<string, string>>): readonly RegExp[] {
  const used = new Set([...source.matchAll(IN_PLACE_OF_TOPIC)].flatMap(([, a, b]) => (a ?? b!).split(/\W+/)))
  const written = (literal: string | undefined, text: string | undefined): string =>
    literal ?? text!.replaceAll('\\\\', '\\').replace(/\$\{[^}]*?(\w+)\}/g, (_, name: string) => env[name] ?? '.*')
  const texts = [
    ...[...source.matchAll(IN_PLACE)].map(([, literal, text]) => written(literal, text)),
    ...[...source.matchAll(NAMED)].flatMap(([, name, literal, text]) =>
      used.has(name!) ? written(literal, text) : [],
    ),
    ...Object.entries(env).flatMap(([name, value]) => (/TOPIC/.test(name) && /[*+^]/.test(value) ? value : [])),
  ]
  return [...new Set(texts)].flatMap(text => {
    try {
      return [new RegExp(text)]
    } catch {
      // It only looked like one.
      return []
    }
  })
}

/** A name that matches, with this word or number where the pattern leaves a choice. */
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

/** A further topic that matches a pattern by which the service reads one of these. */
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
