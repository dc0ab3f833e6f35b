/** Reads the directives of a Redis server, from `redis.conf` or from its command line. A later one wins. */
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

/** `--name` begins a directive. As `redis-server` does, it turns the words into the lines of a file. */
export const directivesAmong = (words: readonly string[]): Directives =>
  directivesIn(words.map(word => (word.startsWith('--') ? `\n${word.slice(2)}` : word)).join(' '))
