import { runProgram } from '../../os/index.ts'

/** Runs systemd's client. */
export function systemctl(...args: readonly string[]): Promise<string> {
  return runProgram(['systemctl', ...args])
}
