/**
 * Jepsen's log as a history: lines such as `INFO jepsen.util - 0 :invoke :read nil`, with or without what the logger
 * puts before the process. `history.txt` of Jepsen's store has the same columns. Each operation becomes a map of EDN,
 * and every other line an empty one, so that errors name the line of the log.
 */
import { type ByteSource, piecesSource } from './byte-source.ts'

const OPERATION = /(?:^|\s)(\d+|:nemesis)\s+:(invoke|ok|fail|info)\s+(:\S+)(?:\s(.*))?$/
/** An operation that ends before its value. Jepsen logs a value for each, if only `nil`. */
const UNFINISHED = /(?:^|\s)(?:\d+|:nemesis)\s+:[a-z]*(?:\s+:\S*)?\s*$/
const LEVEL = /^(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\s/
const DATE = /^\d{4}-\d\d-\d\d[T ]/
const MARK = Buffer.from('\ufeff').toString('latin1')
const CHUNK = 1 << 18
/** If the first line does not look like a log within this many characters, the file is read as JSON. */
const LONGEST_HEAD = 40

/** Recognises a log by its first characters; undefined: more are needed. `ended`: there are no more. */
export function isLogHead(text: string, ended: boolean): 'log' | 'jsonl' | undefined {
  const [line] = text.split('\n') as [string]
  if (LEVEL.test(text) || DATE.test(text) || OPERATION.test(line.trimEnd())) return 'log'
  return ended || line.length < text.length || line.length > LONGEST_HEAD ? 'jsonl' : undefined
}

/** `line`: what follows the last line break. An editor may drop that break, so its absence alone proves nothing. */
const isUnfinished = (line: string): boolean =>
  UNFINISHED.test(line) && OPERATION.exec(line.trimEnd())?.[4] === undefined

export class LogLines {
  /** The operations as EDN. */
  readonly source: ByteSource
  /** Lines without an operation. */
  skipped = 0
  /** What is missing at the end of the log, in a sentence. Undefined: nothing. */
  missing: string | undefined = undefined

  constructor(log: ByteSource) {
    const chunk = Buffer.alloc(CHUNK)
    let rest = ''
    let ended = false
    this.source = piecesSource(() => {
      if (ended) return undefined
      const got = log.read(chunk, 0, chunk.length)
      ended = got === 0
      if (ended && isUnfinished(rest)) {
        this.missing = 'The last line holds only the beginning of an operation. It was left out.'
        return undefined
      }
      // Latin-1 turns each byte into one character and back, so no byte is lost, whatever the encoding is.
      const lines = (rest + chunk.toString('latin1', 0, got)).split('\n')
      rest = ended ? '' : lines.pop()!
      const text = lines.map(line => this.operation(line)).join('\n')
      return Buffer.from(ended || lines.length === 0 ? text : `${text}\n`, 'latin1')
    })
  }

  private operation(line: string): string {
    const [, process, type, f, rest = ''] = OPERATION.exec(line.trimEnd()) ?? []
    if (process === undefined) {
      // A byte order mark must not hide an operation, so the parser gets this line to refuse it.
      if (line.startsWith(MARK) && OPERATION.test(line.slice(MARK.length).trimEnd())) return line
      if (line.trim() !== '') this.skipped++
      return ''
    }
    // A tab separates the value from the error, if the operation has one.
    const [value = '', error] = rest.trim().split('\t')
    const fields = [`:process ${process}`, `:type :${type}`, `:f ${f}`]
    // The value of a nemesis operation is often no EDN, so it becomes a string.
    fields.push(`:value ${process === ':nemesis' ? JSON.stringify(value) : value === '' ? 'nil' : value}`)
    if (error !== undefined) fields.push(`:error ${JSON.stringify(error)}`)
    return `{${fields.join(', ')}}`
  }
}
