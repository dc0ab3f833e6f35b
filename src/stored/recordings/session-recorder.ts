/**
 * Writes the recording of a run to disk as it goes on. `trial replay` can read the folder at any time, even if this
 * process is killed.
 */
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import type { Plan } from '../../plan/plan.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import { StoredRecording } from './stored-session.ts'

/** Buffered inputs are written once they reach this size. */
const PART = 1 << 16
/** Longest time that inputs wait to be written, in ms. */
const DELAY_MS = 500

export class SessionRecorder {
  readonly folder: string
  readonly session: StoredRecording
  private readonly descriptor: number
  private readonly timer: NodeJS.Timeout
  private lines: string[] = []
  private length = 0
  private isClosed = false
  /** Why the recording is incomplete, for example because the disk is full. */
  failure: Error | undefined = undefined

  /**
   * @param planFile returns the name and content of the plan file, for a plan that refers to the recording
   * @throws the file system's error if the files cannot be created
   */
  constructor(folder: string, plan: Plan, planFile: (plan: Plan) => readonly [name: string, text: string]) {
    this.folder = folder
    mkdirSync(folder)
    this.session = new StoredRecording(join(folder, 'session.jsonl'))
    try {
      const [name, text] = planFile({ ...plan, served: { ...plan.served!, inputs: this.session } })
      writeFileSync(join(folder, name), text, { flag: 'wx' })
      this.descriptor = openSync(this.session.path, 'wx')
    } catch (error) {
      this.remove()
      throw error
    }
    this.timer = setInterval(() => this.flush(), DELAY_MS)
    this.timer.unref()
    process.on('exit', this.close)
  }

  readonly add = (input: SessionInput): void => {
    const line = `${JSON.stringify(input)}\n`
    this.lines.push(line)
    this.length += line.length
    if (this.length >= PART) this.flush()
  }

  /** Ends the recording. Its files stay until `remove` is called. */
  readonly close = (): void => {
    if (this.isClosed) return
    this.isClosed = true
    process.off('exit', this.close)
    clearInterval(this.timer)
    this.flush()
    closeSync(this.descriptor)
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }

  private flush(): void {
    const text = this.lines.join('')
    this.lines = []
    this.length = 0
    if (text === '' || this.failure !== undefined) return
    try {
      const bytes = Buffer.from(text)
      for (let done = 0; done < bytes.length;) done += writeSync(this.descriptor, bytes, done)
    } catch (error) {
      this.failure = error instanceof Error ? error : new Error(String(error))
    }
  }
}
