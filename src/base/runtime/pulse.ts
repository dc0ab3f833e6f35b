/**
 * Says that this thread gets on with its work: virtual time advances in some run, or the thread waits for a real
 * server, which has a limit and an error of its own. Watchdogs and progress lines listen.
 */
import { channel } from 'node:diagnostics_channel'

/**
 * Its message is the virtual time in microseconds, or undefined for a wait. It is found by its name, because a config
 * may load this package a second time.
 */
export const PULSE = channel('kafka-trial:pulse')
