const EXIT_INTERRUPTED = 130
/** How a program is told to end. A terminal that is closed says the last. */
export const ENDING_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/**
 * Has a signal end this process by an exit, with which its members end. npm passes Ctrl-C on, so it
 * comes twice: the second must not end what the first began.
 */
export function exitOnSignals(): void {
  for (const signal of ENDING_SIGNALS) process.on(signal, () => process.exit(EXIT_INTERRUPTED))
}
