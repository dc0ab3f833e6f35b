/**
 * Keeps the named statements of a session, and prepares them again after the session has moved to another process. A
 * Parse locks the tables of its statement, so each is repeated only when the client uses it. Otherwise the session
 * would wait for locks that it does not need.
 */
import { message, type Message, splitMessages, textsOf } from './protocol.ts'
import type { Preparation, Unit } from './units.ts'

/** Type of the response to a Parse message. */
const PARSED = '1'
const DROPS_ALL: ReadonlySet<string> = new Set(['DISCARD ALL', 'DEALLOCATE ALL'])

/** A unit with the Parse messages that it needs. */
export interface CompletedUnit {
  readonly bytes: Uint8Array
  /** Takes the responses to these messages out. */
  responseOf(answer: Uint8Array): Uint8Array
}

/** @returns the name of the statement in a Parse, Bind, Describe or Close */
function statementOf({ type, bytes }: Message): string | undefined {
  if (type === 'P' || type === 'B') return textsOf(bytes, 5)[type === 'P' ? 0 : 1]
  return 'DC'.includes(type) && bytes[5] === 'S'.charCodeAt(0) ? textsOf(bytes, 6)[0] : undefined
}

export class PreparedStatements {
  private readonly parses = new Map<string, Message>()
  /** The statements that the present process does not have. */
  private missing = new Set<string>()

  moved(): void {
    this.missing = new Set(this.parses.keys())
  }

  /** Forgets the statements that SQL has deallocated. `names` are those that the process has. */
  keepOnly(names: readonly unknown[]): void {
    for (const name of this.parses.keys())
      if (!names.includes(name) && !this.missing.has(name)) this.parses.delete(name)
  }

  note(prepares: readonly Preparation[], response: readonly Message[], tags: readonly string[]): void {
    if (tags.some(tag => DROPS_ALL.has(tag))) for (const name of this.missing) this.forget(name)
    let left = response.filter(({ type }) => type === PARSED).length
    for (const { name, parse } of prepares) {
      if (parse === undefined) this.forget(name)
      else if (left-- > 0 && name !== '') {
        this.parses.set(name, parse)
        this.missing.delete(name)
      }
    }
  }

  /** Takes units that prepare the statements which SQL names, as in EXECUTE and DEALLOCATE. */
  takeNamedIn({ statements }: Unit): Uint8Array[] {
    const commands = statements.filter(sql => this.missing.size > 0 && /\b(?:execute|deallocate)\s/i.test(sql))
    const names = [...this.missing].filter(name => commands.some(sql => sql.toLowerCase().includes(name.toLowerCase())))
    for (const name of names) this.missing.delete(name)
    return names.map(name => Buffer.concat([this.parses.get(name)!.bytes, message('S')]))
  }

  /** Puts a Parse before the first message that needs it, where its error is that of the client's statement. */
  complete({ bytes }: Unit): CompletedUnit {
    const due = new Set(this.missing)
    const added = new Map<Message, string>()
    const messages = (due.size === 0 ? [] : splitMessages(bytes).messages).flatMap(one => {
      const name = statementOf(one)
      if (name === undefined || !due.delete(name) || one.type === 'C') return [one]
      added.set(this.parses.get(name)!, name)
      return [this.parses.get(name)!, one]
    })
    if (added.size === 0) return { bytes, responseOf: answer => answer }
    const responseOf = (answer: Uint8Array): Uint8Array => {
      const parses = messages.filter(({ type }) => type === 'P')
      return joined(
        splitMessages(answer).messages.filter(({ type }) => {
          const name = type === PARSED ? added.get(parses.shift()!) : undefined
          if (name !== undefined) this.missing.delete(name)
          return name === undefined
        }),
      )
    }
    return { bytes: joined(messages), responseOf }
  }

  private forget(name: string): void {
    this.parses.delete(name)
    this.missing.delete(name)
  }
}

const joined = (messages: readonly Message[]): Uint8Array => Buffer.concat(messages.map(({ bytes }) => bytes))
