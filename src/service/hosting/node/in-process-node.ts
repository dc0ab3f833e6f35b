/** Implements `ServiceRuntime` for Node programs, which run in the same thread as the simulator. */
import { posix } from 'node:path'
import type { ServiceRuntime } from '../runtime.ts'
import { Overlay } from './builtins/fs/overlay.ts'
import { startService } from './service-process.ts'
import { machineStorage } from './sqlite/host.ts'
import { forgetProcesses } from './thread.ts'
import { lineOfOperation, lineOnStack, recentLine, unwatchLines, watchLines } from './user-lines.ts'

export const inProcessNode: ServiceRuntime = {
  start(surroundings, options) {
    if (surroundings.env.isTraced) watchLines()
    const incarnation = startService(surroundings, options)
    return {
      stop(signal) {
        incarnation.isStopping = true
        incarnation.stopWaiting()
        incarnation.kill(signal)
      },
      listensTo: signal => incarnation.signals.listenerCount(signal) > 0,
      pendingTimers: () => [...incarnation.userTimers.values()],
      enter: code => incarnation.enter(code),
      withHostPaths: incarnation.mounts.withHostPaths,
      volume(folder, file) {
        const overlay = new Overlay(incarnation, () => incarnation.mounts.seen(folder))
        const pathOf = (name: string): string => overlay.pathOf(incarnation.mounts.given(name))
        const path = pathOf(file)
        overlay.makeDirectory(posix.dirname(path))
        overlay.syncNow(path)
        return { ...machineStorage(overlay), pathOf }
      },
    }
  },
  currentLine: call => lineOnStack() ?? lineOfOperation(call),
  recentLine,
  ended() {
    unwatchLines()
    forgetProcesses()
  },
}
