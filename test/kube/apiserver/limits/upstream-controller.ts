import { spawn } from 'node:child_process'

/** Runs only the quota controller of kube-controller-manager. Returns a function that ends it. */
export function startUpstreamController(kubeconfig: string): () => void {
  const flags = [
    '--controllers=resourcequota-controller',
    '--leader-elect=false',
    '--secure-port=0',
  ]
  const rate = ['--kube-api-qps=500', '--kube-api-burst=500']
  const all = [`--kubeconfig=${kubeconfig}`, ...flags, ...rate]
  const child = spawn('kube-controller-manager', all, { stdio: 'ignore' })
  const stop = (): void => void child.kill('SIGKILL')
  process.once('exit', stop)
  return stop
}
