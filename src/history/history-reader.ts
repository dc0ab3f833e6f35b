/**
 * Reads a history, operation after operation, from a file, a pipe or text: JSON, Jepsen's EDN or its log, recognised by
 * the first bytes. `validate.ts` checks every operation as it is read; errors name the line. The reader keeps neither
 * the text nor the operations, unless no invocation was recorded.
 */
import { type ByteSource, textSource } from './byte-source.ts'
import { isTransaction, OperationCompleter, withInvocations } from './complete-operations.ts'
import { EdnParser } from './edn-parser.ts'
import { recogniseFormat, type ReadFormat } from './history-format.ts'
import { JsonLinesParser } from './json-lines-parser.ts'
import { LogLines } from './log-lines.ts'
import type { ReadOperation } from './operation-fields.ts'
import type { History, Operation } from './operation.ts'
import { plainText } from './decode-file.ts'
import { HistoryValidator } from './validate.ts'

export interface ReadOptions {
  /** Absent: recognised by the first bytes. */
  readonly format?: ReadFormat
  /** Bytes read at a time. */
  readonly chunk?: number
  /** `any`: times may decrease, as in histories from clients that read the clock before they appended the operation. */
  readonly times?: 'rising' | 'any'
  /**
   * `as-recorded`: a history without invocations stays so. Absent: the reader adds an invocation for each completion of
   * such a history.
   */
  readonly invocations?: 'as-recorded'
  /** EDN: the key "9" of a map becomes `~=9`, not the same as 9. For a history that is written as EDN again. */
  readonly marksTextKeys?: boolean
  /** What the caller has to say about the source; the first of `notes`. */
  readonly note?: string
}

interface Parser {
  /** The line on which the last operation begins. */
  readonly begun: number
  /** What is missing at the end of a file that is cut off, in a sentence; undefined: nothing. */
  readonly missing: string | undefined
  /** The operations are in a list whose closing bracket was read, so the file is whole. */
  readonly isClosed: boolean
  next(): ReadOperation | undefined
}

export class HistoryReader implements Iterable<Operation> {
  private readonly parser: Parser
  private readonly log: LogLines | undefined
  private readonly validator: HistoryValidator
  private readonly completer: OperationCompleter
  private readonly note: string | undefined
  /** True if the source is JSON, whose keys of objects are always text. */
  readonly isJson: boolean
  /** Does the reader add invocations if none was recorded? */
  private readonly completes: boolean
  /** Has it read an operation of a client yet? */
  private hasClients = false
  /** The whole history, if no invocation was recorded. */
  private completed: Iterator<Operation> | undefined = undefined
  /** Events read so far: invocations, completions and faults. */
  count = 0
  /** Operations of clients read so far; invocation and completion count as one. */
  operations = 0

  constructor(source: ByteSource, options: ReadOptions = {}) {
    const text = plainText(source)
    const [format, from] = options.format === undefined ? recogniseFormat(text) : ([options.format, text] as const)
    this.log = format === 'log' ? new LogLines(from) : undefined
    this.parser =
      format === 'edn' || format === 'log'
        ? new EdnParser(this.log?.source ?? from, options.chunk, options.marksTextKeys)
        : new JsonLinesParser(from, options.chunk)
    this.validator = new HistoryValidator(() => `line ${this.parser.begun}`, options.times)
    this.completer = new OperationCompleter(this.validator)
    this.note = options.note
    this.isJson = this.parser instanceof JsonLinesParser
    this.completes = options.invocations === undefined
  }

  /** The file ends within an operation, or within its list of operations. */
  get isCutOff(): boolean {
    return this.missing !== undefined
  }

  /** The invocations whose completions may have been cut off with the end of the file. */
  get open(): readonly Operation[] {
    return this.parser.isClosed ? [] : this.validator.open
  }

  private get missing(): string | undefined {
    return this.parser.missing ?? this.log?.missing
  }

  /** What the reader had to leave out or to assume, in sentences. */
  get notes(): string[] {
    const { skipped } = this.log ?? { skipped: 0 }
    return [
      ...(this.note === undefined ? [] : [this.note]),
      ...(this.missing === undefined ? [] : [this.missing]),
      ...this.validator.notes,
      ...(this.completed === undefined
        ? []
        : ['No invocation was recorded: operations may have begun at any time before.']),
      ...(skipped === 0 ? [] : [`Lines of the log without an operation: ${skipped}.`]),
    ]
  }

  /** Undefined at the end. @throws TrialError('input') */
  next(): Operation | undefined {
    const operation = this.completed === undefined ? this.read() : this.completed.next().value
    if (operation === undefined) return undefined
    this.count++
    if (operation.type === 'invoke' && operation.process !== 'nemesis') this.operations++
    return operation
  }

  *[Symbol.iterator](): Generator<Operation> {
    for (let operation = this.next(); operation !== undefined; operation = this.next()) yield operation
  }

  /** All remaining operations as a list. */
  all(): History {
    const operations: Operation[] = []
    for (let operation = this.next(); operation !== undefined; operation = this.next()) operations.push(operation)
    return operations
  }

  private read(): Operation | undefined {
    const operation = this.parser.next()
    if (operation === undefined) {
      this.validator.finish()
      return undefined
    }
    if (!this.hasClients && operation.process !== 'nemesis') {
      this.hasClients = true
      if (operation.type !== 'invoke') return this.readCompletions(operation)
    }
    const whole = this.completer.complete(operation, this.parser.begun)
    this.validator.add(whole)
    return whole
  }

  /**
   * The first operation of a client is a completion: either no invocation was recorded, or the beginning is missing.
   * Only transactions can be checked without their invocations, because models need the order of calls and returns.
   */
  private readCompletions(first: ReadOperation): Operation | undefined {
    const line = this.parser.begun
    const completions: Operation[] = []
    for (let operation: ReadOperation | undefined = first; operation !== undefined; operation = this.parser.next()) {
      if (operation.process !== 'nemesis' && (operation.type === 'invoke' || !isTransaction(operation.value)))
        throw this.validator.neverInvoked(this.completer.complete(first, line), `line ${line}`)
      // The last argument is true, because there are no invocations: each operation without a process number then gets
      // a process of its own.
      const whole = this.completer.complete(operation, this.parser.begun, true)
      this.validator.checkOrder(whole)
      completions.push(whole)
    }
    this.validator.finish()
    this.completed = this.completes ? withInvocations(completions) : completions.values()
    return this.completed.next().value
  }
}

export function parseHistory(text: string | Uint8Array, options?: ReadOptions): History {
  return new HistoryReader(textSource(text), options).all()
}
