import { readFileSync, watchFile } from 'node:fs'
import { CLOCK_FILE } from './clock-file.ts'

// Loaded into a process before all else (`--import`), so that its clock is wrong by as many
// milliseconds as a file says, from whenever the file says so on. Time that only passes, as timers
// and `performance.now` have it, goes on as it does when somebody sets the clock of a machine.

const LOOK_MS = 100

function shift(file: string): void {
  const { now } = Date
  let offsetMs = 0
  const read = (): void => {
    offsetMs = Number(readFileSync(file, 'utf8'))
  }
  read()
  watchFile(file, { interval: LOOK_MS, persistent: false }, read)
  Date.now = () => now() + offsetMs
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, self) =>
      Reflect.construct(target, args.length === 0 ? [target.now()] : args, self) as object,
  })
}

const file = process.env[CLOCK_FILE]
if (file !== undefined) shift(file)
