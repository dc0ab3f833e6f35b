/**
 * The mount namespace that all processes of one run share. For isolated processes, it sends name lookups to the DNS
 * server of their network namespace, and hides the host's Unix sockets.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import { basename, join } from 'node:path'
import { enter, type Held, hold, runInside, seenBy, tool } from './holder.ts'
import { KINDS } from './messages.ts'
import type { MountEntry } from './mount-table.ts'
import { type ParentNamespace, parentNamespace } from './parent-namespace.ts'

export type Mount = readonly [source: string, target: string, type: string, options: string]

export class MountNamespace {
  readonly parent: ParentNamespace
  readonly held: Held
  /** Lets the namespace end with its last process. */
  readonly release: () => void
  private readonly folder: string

  /**
   * @param folder lasts as long as the namespace, which must keep seeing it
   * @throws Error with the reason for which the system refuses
   */
  static async create(folder: string): Promise<MountNamespace> {
    const parent = await parentNamespace()
    // A disk that is mounted during the run must not appear, since it would be writable.
    const { held, release } = await hold(enter(parent), ['--propagation=private'], parent.hasUserNamespace)
    return new MountNamespace(parent, held, release, mkdtempSync(join(folder, 'mounts-')))
  }

  private constructor(parent: ParentNamespace, held: Held, release: () => void, folder: string) {
    this.parent = parent
    this.held = held
    this.release = release
    this.folder = folder
  }

  /** The source that the overlays of this namespace have, and no other mount. */
  get overlaySource(): string {
    return `trial-${basename(this.folder)}`
  }

  isOwnOverlay(mount: MountEntry | undefined): boolean {
    return mount?.type === 'overlay' && mount.source === this.overlaySource
  }

  /** Shows a file or folder, with all mounts below it, at a second path. `mount --all` would skip some. */
  bind(source: string, target: string): void {
    runInside(this.held, [tool('mount'), '--no-mtab', '--options', 'rbind,X-mount.mkdir', source, target])
  }

  /**
   * Keeps a real file or folder within reach, whatever covers it later.
   * @returns its second path, which is the same in every run
   */
  setAside(path: string, purpose: string): string {
    const target = join(realpathSync(this.parent.memory), `${purpose}-${hashOf(path)}`)
    if (statSync(path).isDirectory()) mkdirSync(seenBy(this.parent, target), { recursive: true })
    else writeFileSync(seenBy(this.parent, target), '')
    this.bind(path, target)
    return target
  }

  /** @param hiddenFolders appear empty, so that a socket stays hidden when its server creates it later */
  isolate(hiddenFolders: readonly string[]): void {
    const user = passwdLine()
    const files = {
      'resolv.conf': 'nameserver 127.0.0.1\nsearch .\n',
      'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\nservices: files\nprotocols: files\n',
      hosts: `127.0.0.1 localhost ${hostname()}\n`,
      // The user is added to /etc/passwd, because the socket of a directory service such as SSSD is hidden.
      ...(user !== undefined && { passwd: `${readFileSync('/etc/passwd', 'utf8').trimEnd()}\n${user}\n` }),
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.folder, name), text)
    const mounts = [
      ...Object.keys(files).map((name): Mount => [join(this.folder, name), join('/etc', name), 'none', 'bind']),
      ...hiddenFolders.map((path): Mount => ['trial', path, 'tmpfs', 'size=1m']),
    ]
    this.mount(mounts.filter(([, target]) => existsSync(target)))
  }

  /** A socket in the file system can be reached from any network namespace. @throws if one stays visible */
  hideSockets(paths: readonly string[]): void {
    const isSocket = (path: string): boolean => {
      try {
        // An absolute link on the way would lead back to the mounts of the harness.
        return statSync(seenBy(this.held, realpathSync(path))).isSocket()
      } catch {
        return false
      }
    }
    const visible = paths.filter(isSocket)
    // A server may have removed its socket in the meantime, so only the result counts.
    const cause = this.tryToMount(visible.map(path => ['/dev/null', path, 'none', 'bind']))
    const left = visible.find(isSocket)
    if (left !== undefined) throw new Error(`the socket ${left} could not be hidden: ${cause}`)
  }

  /** Uses an fstab file so that one `mount` process suffices, since a desktop has dozens of sockets to hide. */
  mount(mounts: readonly Mount[]): void {
    if (mounts.length === 0) return
    const escaped = (field: string): string =>
      field.replace(/[ \t\n\\]/g, character => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`)
    const table = join(this.folder, 'fstab')
    writeFileSync(table, mounts.map(mount => `${mount.map(escaped).join(' ')}\n`).join(''))
    runInside(this.held, [tool('mount'), '--no-mtab', '--all', '--fstab', table])
  }

  /** Mounts all that can be mounted. @returns why the first of the others has failed */
  tryToMount(mounts: readonly Mount[]): string | undefined {
    try {
      return void this.mount(mounts)
    } catch (error) {
      return (error as Error).message
    }
  }

  /**
   * Returns the prefix that runs a command in the namespace without forking.
   * @param cwd is set by the prefix, because entering a mount namespace changes the working directory
   * @param network the folder of an instance's namespaces, which are entered as well
   */
  wrapper(cwd: string, network?: string): readonly string[] {
    const { held } = this
    // A nested user namespace maps root back to the user's own ids.
    const ids = held.hasUserNamespace ? [`--map-user=${process.getuid!()}`, `--map-group=${process.getgid!()}`] : []
    return [
      ...enter(held, ...(network === undefined ? [] : KINDS.map(kind => `--${kind}=${network}/${kind}`))),
      tool('unshare'),
      ...ids,
      `--wd=${cwd}`,
      '--',
    ]
  }
}

/** A short name for a path, without any character that the options of a mount cannot hold. */
export const hashOf = (path: string): string => createHash('sha256').update(path).digest('hex').slice(0, 16)

function passwdLine(): string | undefined {
  try {
    const { username, uid, gid, homedir, shell } = userInfo()
    return [username, 'x', uid, gid, '', homedir, shell].join(':')
  } catch {
    // Containers run with user ids that have no name.
    return undefined
  }
}
