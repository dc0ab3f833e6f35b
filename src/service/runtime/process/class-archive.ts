/**
 * Makes the starts of a JVM cheaper by class data sharing. One process writes an archive of its classes when it ends in
 * order, and all later ones map it, also those of later sessions.
 */
import { existsSync, realpathSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, delimiter, join, resolve } from 'node:path'
import { type CommandOptions, Processes } from '../../../backend/processes/process-group.ts'

/** With these a JVM may refuse to start when it is asked for an archive, or its user has chosen another. */
const OWN_CHOICE =
  /-javaagent|-agent(?:lib|path)|-Xshare|Archive|AOT|ZGC|Compressed|CompactObjectHeaders|-Xmx\d\d+g|^@/i

const CLASS_PATH = ['-cp', '-classpath', '--class-path']

/** Its folder lasts as long as the harness. */
let keeper: Promise<Processes> | undefined
const archives = new Map<string, ClassArchive>()

/** @param wasStopped it has got SIGTERM */
type OnEnd = (reason: string, wasStopped: boolean) => void

export class ClassArchive {
  private readonly file: string
  private needsWriter = true

  /** @returns undefined unless the command is a `java` that has the archive of the JDK, on which others build */
  static async for(program: object, { command, cwd, env }: CommandOptions): Promise<ClassArchive | undefined> {
    const [java = '', ...args] = command
    const words = [...args, env['JAVA_TOOL_OPTIONS'] ?? '', env['JDK_JAVA_OPTIONS'] ?? '']
    if (basename(java) !== 'java' || words.some(word => OWN_CHOICE.test(word))) return undefined
    // The JVM refuses to archive classes from a folder, and would print that after the program's own error.
    const classPath = args.find((_, at) => CLASS_PATH.includes(args[at - 1]!))
    const isFolder = (entry: string) => statSync(resolve(cwd, entry), { throwIfNoEntry: false })?.isDirectory()
    if (classPath?.split(delimiter).some(isFolder) === true) return undefined
    const folders = java.includes('/') ? [cwd] : (env['PATH'] ?? '').split(delimiter)
    const path = folders.map(folder => resolve(folder, java)).find(existsSync)
    if (path === undefined || !existsSync(join(realpathSync(path), '../../lib/server/classes.jsa'))) return undefined
    const { folder } = await (keeper ??= Processes.open().then(opened => opened.unref()))
    const key = JSON.stringify([cwd, program])
    if (!archives.has(key)) archives.set(key, new ClassArchive(join(folder, `${archives.size}.jsa`)))
    return archives.get(key)
  }

  private constructor(file: string) {
    this.file = file
  }

  /** @returns the options for one process, and what must be told of its end */
  use(options: CommandOptions): { readonly options: CommandOptions; ended: OnEnd } {
    const { file } = this
    const [java, ...args] = options.command
    const adding = (flag: string) => ({ ...options, command: [java!, flag, '-Xlog:cds*=off', ...args] })
    if (existsSync(file)) return { options: adding(`-XX:SharedArchiveFile=${file}`), ended() {} }
    if (!this.needsWriter) return { options, ended() {} }
    this.needsWriter = false
    const draft = `${file}.new`
    return {
      options: adding(`-XX:ArchiveClassesAtExit=${draft}`),
      ended: (reason, wasStopped) => {
        // On a busy machine the writing outlasts the grace period, and would delay the end of every session.
        this.needsWriter = !wasStopped
        // A process that has failed at its start has loaded few classes, and one that was killed has written a part.
        if (/^exit code (?:0|143)$/.test(reason) && existsSync(draft)) renameSync(draft, file)
        else rmSync(draft, { force: true })
      },
    }
  }
}
