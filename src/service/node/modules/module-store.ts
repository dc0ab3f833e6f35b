/** Keeps converted modules on disk, by their contents, because conversion takes much longer than loading. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { threadId } from 'node:worker_threads'
import { isInPackages } from '../../../base/native-path.ts'

/** To be raised when the result of a conversion changes. */
const FORMAT = 4

/** As other tools do: in `node_modules/.cache` of the project, if there is one. */
function folderFor(file: string): string {
  for (let folder = dirname(file); folder !== dirname(folder); folder = dirname(folder)) {
    const modules = join(folder, 'node_modules')
    if (!isInPackages(file) && existsSync(modules)) return join(modules, '.cache', 'kafka-trial')
  }
  return join(tmpdir(), 'kafka-trial-modules')
}

export class ModuleStore {
  private folder: string | undefined = undefined

  /** What `make` returns for this file: a value for JSON. `facts` are all other things that it depends on. */
  keep<T>(file: string, source: string, facts: string, make: () => T): T {
    this.folder ??= folderFor(file)
    const key = createHash('sha1').update(`${FORMAT} ${facts}\0${source}`).digest('hex')
    const place = join(this.folder, `${key}.json`)
    try {
      return JSON.parse(readFileSync(place, 'utf8')) as T
    } catch {
      // It is not there yet.
    }
    const made = make()
    try {
      mkdirSync(this.folder, { recursive: true })
      // Other processes may read it at any time, so it appears whole.
      const unfinished = `${place}.${process.pid}-${threadId}`
      writeFileSync(unfinished, JSON.stringify(made))
      renameSync(unfinished, place)
    } catch {
      // Without a place on disk, each process converts the module again.
    }
    return made
  }
}
