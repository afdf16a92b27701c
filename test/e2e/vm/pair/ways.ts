// Sends requests between the two machines by each way that traffic can take.
import type { Test } from 'tap'
import { ADDRESSES, onBoth, type MachineName, type Pair } from './machines.ts'
import { NODE_PORTS } from './objects.ts'

/** Starts a command in the machine's web pod, much faster than kubectl under emulation. */
export const IN_WEB_POD = 'nsenter --target $(pgrep -o httpd) --net --mount'

/** Asks until the page arrives whole, and prints the name at its end. */
const ASK = `ask() {
  local way=$1 end=$((SECONDS + 40)) page; shift
  until page=$("$@" 2>/dev/null) || ((SECONDS > end)); do sleep 1; done
  echo "$way:" $page
}
get='/mnt/bin/busybox timeout 5 /mnt/bin/busybox wget -qO-'`

/** Each machine must reach the other's web server from a pod, from the host and by node ports. */
export async function checkWays(t: Test, pair: Pair): Promise<void> {
  const podIps = await pair.m1.run('kubectl get pod web-m1 web-m2 -o jsonpath={..podIP}')
  const [m1 = '', m2 = ''] = podIps.split(' ')
  await onBoth(pair, async (vm, name) => {
    const other: MachineName = name === 'm1' ? 'm2' : 'm1'
    const podIp = { m1, m2 }[other]
    const inPod = `${IN_WEB_POD} /bin/timeout 5 /bin/wget -qO-`
    const ways = {
      'from a pod to a pod': `${inPod} ${podIp}/node`,
      'from a pod to a Service by its name': `${inPod} web-${other}/node`,
      'from the host to a pod, as to a webhook': `$get ${podIp}/node`,
      "through the host's own node port": `$get ${ADDRESSES[name]}:${NODE_PORTS[other]}/node`,
      "through the other host's node port": `$get ${ADDRESSES[other]}:${NODE_PORTS[other]}/node`,
    }
    const asks = Object.entries(ways).map(([way, command]) => `ask "${way}" ${command}`)
    const answers = await vm.run([ASK, ...asks].join('\n'))
    const expected = Object.keys(ways).map((way) => `${way}: ${other}`)
    t.strictSame(answers.split('\n'), expected, `${name} reaches ${other} by each way`)
  })
}
