/**
 * Parses the directives of a Redis server from `redis.conf` or from its command line, so that `trial init` can see how
 * a project configures Redis. If a directive is repeated, the last occurrence wins.
 */
import { shellWords } from '../../formats/shell-words.ts'

/** The arguments of each directive, by its name in lower case. */
type Directives = ReadonlyMap<string, readonly string[]>

/** A line is a comment, or a directive with its arguments, which may be quoted. */
export const directivesIn = (text: string): Directives =>
  new Map(
    text.split('\n').flatMap(line => {
      const [name = '#', ...values] = shellWords(line)
      return name.startsWith('#') ? [] : [[name.toLowerCase(), values] as const]
    }),
  )

/** Parses a command line as `redis-server` does: each `--name` begins a new line of a configuration file. */
export const directivesAmong = (words: readonly string[]): Directives =>
  directivesIn(words.map(word => (word.startsWith('--') ? `\n${word.slice(2)}` : word)).join(' '))
