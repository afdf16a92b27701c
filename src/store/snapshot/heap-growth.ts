import { setFlagsFromString } from 'node:v8'

/**
 * Lets the heap grow far beyond its small live size while a backup is copied. V8 would otherwise
 * collect after every 12 MB, which took 16 of 20 CPU seconds for 2 GiB.
 */
export function growHeapFreely(): void {
  setFlagsFromString('--heap-growing-percent=1000')
}
