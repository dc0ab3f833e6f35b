/** Which mounts a process can reach, and which lines of its output tell of a write that isolation has refused. */
import { expect, it } from 'vitest'
import { isWritableOutside, refusedWriteIn } from '../../../src/backend/processes/files/refused-write.ts'
import { MountTable } from '../../../src/backend/processes/namespace/mount-table.ts'

const MOUNTS = new MountTable(String.raw`3 1 0:3 / /data/old rw - tmpfs hidden rw
1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
2 1 0:2 / /data rw - tmpfs covered rw
4 2 0:4 / /data rw,nosuid master:2 shared:3 - nfs server:/data rw
5 4 0:5 / /data/my\040files rw - tmpfs spaces rw
6 1 0:6 / /usr ro - squashfs image ro
`)

it('a mount is hidden by one at its path, and by one on a folder above it', () => {
  expect(MOUNTS.visible.map(({ path, type }) => `${path} ${type}`)).toEqual([
    '/ ext4',
    '/data nfs',
    '/data/my files tmpfs',
    '/usr squashfs',
  ])
  expect(MOUNTS.holding('/data/old/file').type).toBe('nfs')
})

it.each([
  ["Error: EROFS: read-only file system, mkdir '/data/out'", true],
  ["OSError: [Errno 30] Read-only file system: '/data/out'", true],
  ['java.nio.file.FileSystemException: /data/out: Read-only file system', true],
  ['open out/report.csv: read-only file system', true],
  ["rm: cannot remove '/data/team/out': Value too large for defined data type", true],
  ['open /usr/out: read-only file system', false],
  ['retryable codes: EAGAIN, EROFS', false],
  ['cannot execute INSERT in a read-only transaction', false],
])('%s tells of a write that only isolation refuses: %s', (line, isRefused) => {
  expect(refusedWriteIn(line, path => isWritableOutside(path, MOUNTS, () => true))).toBe(isRefused ? line : undefined)
})

it('does not blame isolation for a write that the user has no permission for', () => {
  const couldWrite = (path: string) => isWritableOutside(path, MOUNTS, () => false)
  expect(refusedWriteIn('cannot open /var/log/app.log (Read-only file system)', couldWrite)).toBeUndefined()
})

it('does not take the route of a request for the path of the write', () => {
  expect(refusedWriteIn('ERROR POST /orders: Read-only file system (os error 30)', () => false)).toBeDefined()
})
