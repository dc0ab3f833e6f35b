/** Containers may run as a user without a home folder. */
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'

/** The query makes Node evaluate the module again if another test has loaded it. */
const OVERLAY = '../../../../src/service/hosting/node/builtins/fs/overlay.ts?no-home'

it('files of services need no home folder', async () => {
  const homedir = vi.spyOn(os, 'homedir').mockImplementation(() => {
    throw new Error('no such user')
  })
  syncBuiltinESMExports()
  onTestFinished(() => {
    homedir.mockRestore()
    syncBuiltinESMExports()
  })
  await import(OVERLAY)
  expect(homedir).toHaveBeenCalled()
})
