import { spawn, type ChildProcess } from 'node:child_process'
import { unlessThrown } from '../../base/index.ts'
import { processTree } from '../../os/index.ts'

/** The user's command that stops etcd. It shares the terminal, so that sudo and ssh can ask. */
export class EtcdStopCommand {
  state: 'running' | 'succeeded' | 'failed' = 'running'
  readonly #child: ChildProcess

  constructor(command: string, onFailure: (how: string) => void) {
    const end = (how: string | undefined): void => {
      if (this.state !== 'running') return
      this.state = how === undefined ? 'succeeded' : 'failed'
      if (how !== undefined) onFailure(how)
    }
    this.#child = spawn(command, { shell: true, stdio: ['inherit', 2, 2] })
      .once('error', ({ message }) => end(message))
      .once('exit', (code, signal) => end(code === 0 ? undefined : (signal ?? `status ${code}`)))
  }

  /** Kills it and its children, before they stop an etcd that is back in service. */
  kill(): void {
    const { pid } = this.#child
    if (this.state !== 'running' || pid === undefined) return
    this.state = 'failed'
    for (const each of processTree(pid)) unlessThrown(() => process.kill(each, 'SIGKILL'))
  }
}
