// The container runtimes that a host has besides runc.
import { findProgram } from '../../os/index.ts'

/** Followed by a handler's name, it is the label of the nodes that have that runtime. */
export const RUNTIME_LABEL = 'runtime.keelson.io/'

/** By their usual handlers. Those without a type take runc's place under its shim. */
const KNOWN: Readonly<Record<string, { readonly program: string; readonly type?: string }>> = {
  crun: { program: 'crun' },
  nvidia: { program: 'nvidia-container-runtime' },
  runsc: { program: 'containerd-shim-runsc-v1', type: 'io.containerd.runsc.v1' },
  kata: { program: 'containerd-shim-kata-v2', type: 'io.containerd.kata.v2' },
}

/** The handlers that are looked for. */
export const HANDLERS: readonly string[] = Object.keys(KNOWN)

/** A runtime that is installed. */
export interface InstalledOciRuntime {
  readonly handler: string
  readonly path: string
  readonly type: string | undefined
}

/** Looks on the PATH. */
export function findRuntimes(): InstalledOciRuntime[] {
  return Object.entries(KNOWN).flatMap(([handler, { program, type }]) => {
    const path = findProgram(program)
    return path === undefined ? [] : { handler, path, type }
  })
}
