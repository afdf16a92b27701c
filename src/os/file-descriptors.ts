import { readdirSync, readFileSync } from 'node:fs'

/** The process's open file descriptors and their limit; undefined without `/proc`. */
export function fileDescriptors(): {
  readonly used: number | undefined
  readonly limit: number | undefined
} {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1')
    const limit = Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1])
    return { used: readdirSync('/proc/self/fd').length, limit }
  } catch {
    return { used: undefined, limit: undefined }
  }
}
