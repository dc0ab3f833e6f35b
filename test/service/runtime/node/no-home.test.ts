/** Containers may run as a user without a home folder. */
import { expect, it, vi } from 'vitest'

vi.mock('node:os', async original => {
  const homedir = (): never => {
    throw new Error('no such user')
  }
  return { ...(await original<object>()), homedir }
})

it('files of services need no home folder', async () => {
  await expect(import('../../../../src/service/runtime/node/builtins/fs/overlay.ts')).resolves.toBeDefined()
})
