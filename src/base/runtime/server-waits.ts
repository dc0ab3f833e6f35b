/**
 * Tells the watchdog of a campaign that this thread is waiting for a real server. That wait has a limit and an error of
 * its own, and must not be taken for a service that runs in a loop.
 */
import { channel } from 'node:diagnostics_channel'

/** Found by its name, because a config may load this package a second time. */
export const SERVER_WAITS = channel('kafka-trial:server-wait')
