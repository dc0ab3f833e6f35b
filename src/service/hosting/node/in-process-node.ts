/** Implements `ServiceRuntime` for Node programs, which run in the same thread as the simulator. */
import { dirname } from 'node:path'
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
      volume(project, file) {
        const overlay = new Overlay(incarnation, () => project)
        overlay.makeDirectory(dirname(file))
        overlay.syncNow(file)
        return machineStorage(overlay)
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
