import { readFileSync, watchFile } from 'node:fs'
import { CLOCK_FILE } from './clock-file.ts'

// Preloaded with `--import` to offset a process's wall clock by the milliseconds in a file, which
// may change at any time. Timers and `performance.now` are unaffected, as when a machine's clock is
// set.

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
