// A test file runs as a plain Node process that prints TAP. README.md says why tap's own runner
// is not used.
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { COMPILE_CACHE } from '../harness/compile-cache.ts'
import type { Job } from './job.ts'
import { ALONE, isIn, ON_HOST_NETWORK } from './suites.ts'
import { fileOf, importsOf } from './tree.ts'

const TIMEOUT_S = 900
/** The arguments of `unshare` that run a command in a network which has only loopback. */
const OWN_NETWORK = ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']

/** tap's async hooks help to explain a failure, but cost CPU time. `isDebugging` keeps them. */
export function fileJobs(names: readonly string[], seed: number, isDebugging: boolean): Job[] {
  const mayIsolate = spawnSync('unshare', [...OWN_NETWORK, 'true']).status === 0
  const withoutHooks = `--require=${resolve('test/no-async-hooks.cjs')}`
  const node = isDebugging ? [process.execPath] : [process.execPath, withoutHooks]
  const strict = process.env['TEST_NO_SKIPS'] === '1' ? 'TEST_NO_SKIPS=1 ' : ''
  return names.map((name) => {
    const usesPorts = usesDefaultPorts(name)
    const isOnHost = isIn(ON_HOST_NETWORK, name)
    const isIsolated = usesPorts && mayIsolate && !isOnHost
    const argv = [...node, fileOf(name)]
    const env: NodeJS.ProcessEnv = {
      TAP_TIMEOUT: String(TIMEOUT_S),
      ...COMPILE_CACHE,
      ...process.env,
    }
    env['FRESH_SEED'] = String(seed)
    // Node parses extra CAs at each start, which can take 0.2 s. Only a registry may need them.
    if (!isOnHost) delete env['NODE_EXTRA_CA_CERTS']
    const sharing = usesPorts && !isIsolated ? 'ports' : 'shared'
    return {
      name,
      argv: isIsolated ? ['unshare', ...OWN_NETWORK, ...argv] : argv,
      env,
      repeat: `${strict}FRESH_SEED=${seed} npm test -- ${fileOf(name)}`,
      printsTap: true,
      sharing: isIn(ALONE, name) ? 'alone' : sharing,
    }
  })
}

/**
 * Whether a test or one of its helpers may listen on etcd's default ports, as `keelson up` does.
 */
function usesDefaultPorts(name: string): boolean {
  const files = [...importsOf(name)].filter((file) => file.startsWith('test/'))
  return (
    files.includes('test/harness/processes.ts') &&
    files.some((file) => /['`]up[' ]|launch\.sh|\b2379\b/.test(readFileSync(file, 'utf8')))
  )
}
