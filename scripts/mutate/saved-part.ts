/** Keeps the state of a long measurement in a file, from which the same command continues. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { processorSeconds } from '../../bench/detect/processor-time.ts'
import { writeWhole } from '../../src/base/files/write-file.ts'

const SAVE_EVERY_MS = 20_000

/** One part of the measurement. A saved state counts only for the same sources, instrumentation and seed. */
export class SavedPart<State> {
  readonly state: State
  /** Processor seconds that the part has taken, in all commands. */
  seconds: number
  private readonly file: string
  private readonly identity: string

  constructor(folder: string, name: string, identity: string, fresh: State) {
    this.file = join(folder, name)
    this.identity = identity
    const saved = existsSync(this.file)
      ? (JSON.parse(readFileSync(this.file, 'utf8')) as { identity: string; state: State; seconds: number })
      : undefined
    ;({ state: this.state, seconds: this.seconds } =
      saved?.identity === identity ? saved : { state: fresh, seconds: 0 })
  }

  /** Saves now and then while `work` tells of progress, and at its end. Without progress it writes nothing. */
  async continue(work: (onProgress: () => void) => Promise<void>, onSaved: () => void): Promise<void> {
    const offset = this.seconds - processorSeconds()
    let savedAt: number | undefined
    const save = (): void => {
      savedAt = Date.now()
      this.seconds = offset + processorSeconds()
      writeWhole(this.file, JSON.stringify({ identity: this.identity, state: this.state, seconds: this.seconds }))
      onSaved()
    }
    await work(() => {
      if (Date.now() - (savedAt ??= Date.now()) > SAVE_EVERY_MS) save()
    })
    if (savedAt !== undefined) save()
  }
}
