// A wall clock for the Keelson processes of one machine. `shifted-clock.ts` covers JavaScript, and
// a preloaded `time` covers OpenSSL, which checks the dates of certificates.
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { packageFile } from '../../../src/base/packages/index.ts'
import { runProgram } from '../../../src/os/index.ts'
import type { LanMachine } from '../../../src/local/up/lan/lan-machine.ts'
import { CLOCK_FILE } from '../../../src/verify/chaos/faults/clock-file.ts'

const SHIFT = pathToFileURL(packageFile('dist/src/verify/chaos/faults/shifted-clock.js')).href
const TIME = `#include <stdio.h>
#include <stdlib.h>
#include <time.h>
time_t time(time_t *out) {
  long long ms = 0;
  FILE *file = fopen(getenv("${CLOCK_FILE}"), "r");
  if (file) { fscanf(file, "%lld", &ms); fclose(file); }
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  now.tv_sec += ms / 1000;
  if (out) *out = now.tv_sec;
  return now.tv_sec;
}`

export interface WrongClock {
  /** The start of a command line whose program has this clock. */
  readonly prefix: readonly string[]
  setAhead(days: number): void
}

/** The clock is right at first. */
export async function wrongClock({ dir }: LanMachine): Promise<WrongClock> {
  const file = join(dir, 'clock')
  await runProgram(['cc', '-shared', '-fPIC', '-xc', '-o', `${file}.so`, '-'], { input: TIME })
  writeFileSync(file, '0')
  return {
    prefix: [
      'env',
      `${CLOCK_FILE}=${file}`,
      `LD_PRELOAD=${file}.so`,
      `NODE_OPTIONS=--import=${SHIFT}`,
    ],
    setAhead: (days) => {
      writeFileSync(`${file}.new`, String(Math.round(days * 86_400_000)))
      renameSync(`${file}.new`, file)
    },
  }
}
