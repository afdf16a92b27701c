/** `keelson --help`: the commands in the order of their use. It fits 80 columns and 24 lines. */
export const OVERVIEW = `Usage: keelson [options] <command>

Try it on this computer:
  up           start etcd and Kubernetes here; Ctrl-C or keelson down stops them
  kubectl      run kubectl with this cluster's kubeconfig
  get|put|del  read and write keys; all of etcdctl's commands work
Run it on your machines, as root:
  doctor       check whether this host can run a node
  init         start the first machine; with --install, as a service
  token        token create prints the line that joins another machine
  join         join this machine to a cluster
Day to day:
  status       show members, quorum, nodes, backups and certificates
  console      see and change the cluster in a browser
  plan|why     preview a change; find the cause of a fault
  settings     show and change the settings of all machines
  upgrade      restart this machine with a new version
Keep your data:
  backup       save the store, its keys and the volumes now
  restore      bring a cluster or its volumes back from a backup
  rewind       undo a change or a deletion
  move         take over from a running etcd, while its clients go on
keelson help COMMAND shows its flags, and keelson help all lists every command.
`
