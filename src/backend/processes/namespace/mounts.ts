/** Sets up the mounts of a namespace, which send name lookups to its DNS server and hide the host's Unix sockets. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import type { NamespaceSetup } from './messages.ts'
import { runTool } from './run-tool.ts'

type Mount = readonly [source: string, target: string, type: string, options: string]

export function mountFiles(setup: NamespaceSetup): void {
  const { folder, hiddenFolders, user } = setup
  const files = {
    'resolv.conf': 'nameserver 127.0.0.1\nsearch .\n',
    'nsswitch.conf': 'passwd: files\ngroup: files\nhosts: files dns\nservices: files\nprotocols: files\n',
    hosts: `127.0.0.1 localhost ${hostname()}\n`,
    // The user is added to /etc/passwd, because the socket of a directory service such as SSSD is hidden.
    ...(user !== undefined && { passwd: `${readFileSync('/etc/passwd', 'utf8').trimEnd()}\n${user}\n` }),
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const mounts = [
    ...Object.keys(files).map((name): Mount => [join(folder, name), join('/etc', name), 'none', 'bind']),
    ...hiddenFolders.map((path): Mount => ['trial', path, 'tmpfs', 'size=1m']),
  ]
  mountAll(
    mounts.filter(([, target]) => existsSync(target)),
    setup,
  )
}

/** A socket in the file system can be reached from any network namespace. @throws if one stays visible */
export function hideSockets(paths: readonly string[], setup: NamespaceSetup): void {
  const visible = paths.filter(isSocket)
  if (visible.length === 0) return
  let cause = ''
  try {
    mountAll(
      visible.map(path => ['/dev/null', path, 'none', 'bind']),
      setup,
    )
  } catch (error) {
    // A server may have removed its socket in the meantime, so only the result counts.
    cause = `: ${(error as Error).message}`
  }
  const left = visible.find(isSocket)
  if (left !== undefined) throw new Error(`the socket ${left} could not be hidden${cause}`)
}

function isSocket(path: string): boolean {
  try {
    return statSync(path).isSocket()
  } catch {
    return false
  }
}

/** Uses an fstab file so that one `mount` process suffices, since a desktop has dozens of sockets to hide. */
function mountAll(mounts: readonly Mount[], { folder, tools }: NamespaceSetup): void {
  const escaped = (field: string): string =>
    field.replace(/[ \t\n\\]/g, character => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`)
  const table = join(folder, 'fstab')
  writeFileSync(table, mounts.map(mount => `${mount.map(escaped).join(' ')}\n`).join(''))
  runTool(tools.mount, ['--no-mtab', '--all', '--fstab', table])
}
