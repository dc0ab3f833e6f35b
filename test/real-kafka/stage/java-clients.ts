/** Kafka's own Java clients, which run in one JVM (Clients.java) and are called over its standard input. */
import { fileURLToPath } from 'node:url'
import type { JvmGroup } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import type { ProcessGroup } from '../../../src/backend/processes/process-group.ts'
import type { Settings } from './shapes.ts'
import type { Until } from './until.ts'

type Argument = string | number | boolean
type Named = { readonly name: string }

/** What a Java client threw. */
export class JavaError extends Error {
  /** The simple class name of the innermost cause. */
  readonly exception: string

  constructor(exception: string, message: string) {
    super(`${exception}: ${message}`)
    this.exception = exception
  }
}

/** @returns `ok`, or the exception of the Java client */
export async function outcomeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call
    return 'ok'
  } catch (error) {
    if (error instanceof JavaError) return error.exception
    throw error
  }
}

export class ClientJvm {
  private readonly process: ProcessGroup
  private readonly waiting = new Map<string, (words: readonly string[]) => void>()
  /** What is no response, such as the errors of a Java without a compiler. */
  private readonly otherLines: string[] = []
  private calls = 0
  private hasEnded = false

  constructor(group: JvmGroup) {
    const main = [fileURLToPath(new URL('Clients.java', import.meta.url))]
    this.process = group.start({ main, logLevel: 'off', hasInput: true, onLine: line => this.receive(line) })
    void this.process.ended.then(() => {
      this.hasEnded = true
      for (const respond of this.waiting.values()) respond([])
    })
  }

  async call(clientId: string, method: string, args: readonly Argument[]): Promise<string[]> {
    const call = `${++this.calls}`
    const [status, ...values] = await new Promise<readonly string[]>(resolve => {
      if (this.hasEnded) return resolve([])
      this.waiting.set(call, resolve)
      this.process.write(`${[call, clientId, method, ...args].join('\t')}\n`)
    })
    if (status === 'ok') return values
    if (status === 'error') throw new JavaError(values[0]!, values[1] ?? '')
    throw new Error(`the JVM of the clients has ended: ${this.otherLines.slice(-3).join(' ')}`)
  }

  async close(): Promise<void> {
    this.process.signal('SIGKILL')
    await this.process.ended
  }

  private receive(line: string): void {
    const [call = '', ...words] = line.split('\t')
    this.waiting.get(call)?.(words)
    if (!this.waiting.delete(call)) this.otherLines.push(line)
  }
}

export class JavaClient {
  readonly clientId: string
  protected readonly until: Until
  private readonly jvm: ClientJvm

  constructor(jvm: ClientJvm, clientId: string, until: Until) {
    this.jvm = jvm
    this.clientId = clientId
    this.until = until
  }

  async open(kind: 'producer' | 'consumer' | 'shareConsumer', settings: Settings): Promise<this> {
    const all = { 'client.id': this.clientId, 'enable.metrics.push': false, ...settings }
    await this.call(kind, ...Object.entries(all).flat())
    return this
  }

  /** Any method of Clients.java. */
  call(method: string, ...args: readonly Argument[]): Promise<string[]> {
    return this.jvm.call(this.clientId, method, args)
  }

  async close(timeoutMs = 30_000): Promise<void> {
    await this.call('close', timeoutMs)
  }
}

export class Producer extends JavaClient {
  /** @returns the offset, once the record is acknowledged */
  async send(topic: Named, value: string, partition = 0): Promise<number> {
    return Number(await this.call('send', topic.name, partition, value))
  }

  async init(): Promise<this> {
    await this.call('initTransactions')
    return this
  }

  /** Begins a transaction, and sends one record in it. */
  async begin(topic: Named, value: string): Promise<void> {
    await this.call('beginTransaction')
    await this.send(topic, value)
  }

  async commit(): Promise<void> {
    await this.call('commitTransaction')
  }

  async abort(): Promise<void> {
    await this.call('abortTransaction')
  }
}

/** A share consumer has only `subscribe`, `commit` and the ways to poll. */
export class Consumer extends JavaClient {
  async subscribe(topic: Named): Promise<this> {
    await this.call('subscribe', topic.name)
    return this
  }

  async assign(topic: Named, partition = 0): Promise<this> {
    await this.call('assign', topic.name, partition)
    return this
  }

  async seek(topic: Named, offset: number): Promise<void> {
    await this.call('seek', topic.name, 0, offset)
  }

  /** @returns the values of one call of `poll` */
  poll(ms = 200): Promise<string[]> {
    return this.call('poll', ms)
  }

  /** Polls until `isDone` holds for the values so far, and returns them. */
  async pollUntil(what: string, isDone: (values: string[]) => boolean | Promise<boolean>): Promise<string[]> {
    const values: string[] = []
    await this.until(what, async () => {
      for (let polled = await this.poll(); ; polled = await this.poll()) {
        values.push(...polled)
        if (await isDone(values)) return true
        if (polled.length === 0) return false
      }
    })
    return values
  }

  take(count: number): Promise<string[]> {
    return this.pollUntil(`${count} records at ${this.clientId}`, values => values.length >= count)
  }

  /** A last record shows that nothing before it is still to come, however slow the machine is. */
  takeThrough(last: string): Promise<string[]> {
    return this.pollUntil(`record ${last} at ${this.clientId}`, values => values.includes(last))
  }

  /** Commits the positions, or this offset of partition 0. */
  async commit(explicit?: { topic: Named; offset: number }): Promise<void> {
    await this.call('commitSync', ...(explicit === undefined ? [] : [explicit.topic.name, 0, explicit.offset]))
  }
}
