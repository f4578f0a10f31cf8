# A Kubernetes cluster for test-chart: a real API server and controllers, and functions that stand in for the kubelet.
# The caller sets $work, defines fail and await, and has network, mount and process namespaces of its own.
# shellcheck shell=bash disable=SC2016,SC2154 # jq expands the variables in single quotes.

start_control_plane() {
    ip link set lo up
    ip link add name pods type bridge
    ip address add 10.0.0.1/24 dev pods
    ip link set pods up

    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >"$work/tokens"
    openssl ecparam -name prime256v1 -genkey -noout -out "$work/accounts.key"
    make_certificate api "$work/api"
    export KUBECONFIG=$work/kubeconfig GOGC=400 # Less CPU for Go's garbage collection.
    jq -n --arg token "$token" --arg ca "$work/api.crt" '{apiVersion: "v1", kind: "Config", "current-context": "test",
        clusters: [{name: "test", cluster: {server: "https://127.0.0.1:6443", "certificate-authority": $ca}}],
        users: [{name: "test", user: {$token}}],
        contexts: [{name: "test", context: {cluster: "test", user: "test", namespace: "shop"}}]}' >"$KUBECONFIG"

    etcd --data-dir /run/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
        --listen-peer-urls http://127.0.0.1:2380 &>"$work/etcd.out" &
    kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 10.0.0.1 \
        --enable-priority-and-fairness=false --endpoint-reconciler-type none \
        --service-cluster-ip-range 10.1.0.0/24 --token-auth-file "$work/tokens" \
        --tls-cert-file "$work/api.crt" --tls-private-key-file "$work/api.key" --service-account-issuer test \
        --service-account-key-file "$work/accounts.key" --service-account-signing-key-file "$work/accounts.key" \
        &>"$work/apiserver.out" &
    await "the API server" curl --silent --fail --cacert "$work/api.crt" --oauth2-bearer "$token" https://127.0.0.1:6443/readyz
    kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
        --controllers statefulset,deployment,replicaset,serviceaccount,pvc-protection &>"$work/controllers.out" &

    # The controllers cannot create a pod that violates the restricted standard. ServiceMonitors are stored unchecked.
    kubectl create --filename - <<'END'
apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
END
}

# make_certificate NAME PREFIX: writes PREFIX.crt and PREFIX.key.
make_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj "/CN=$1" -days 2 \
        -addext subjectAltName=IP:127.0.0.1,DNS:jumpmq -out "$2.crt" -keyout "$2.key" 2>/dev/null
}

# make_image CHECKOUT JAR: the files that the image adds to its base. This machine's root file system is the base.
make_image() {
    mkdir -p /run/image/opt/jumpmq/{bin,lib}
    cp -r "$1"/broker-plugin/src/dist/image/root/* /run/image
    cp "$1/jumpmq" "$1"/broker-plugin/src/main/scripts/* /run/image/opt/jumpmq/bin
    cp "$2" /run/image/opt/jumpmq/lib/jumpmq.jar
    echo 'hosts: files' >/run/image/etc/nsswitch.conf
    chmod -R a+rX /run/image
    : >/run/hosts
}

# By pod name: the directory of its latest start, its address, its process, and the URLs of its probes.
declare -A directories addresses processes probes
starts=0

# Reads what the kubelet needs from the API server. The functions below use this copy.
read_objects() {
    kubectl get pods,services,configmaps,secrets,persistentvolumeclaims --output json >"$work/objects.json"
}

# objects [OPTION...] FILTER: runs jq on that copy.
objects() {
    jq --raw-output "${@:1:$#-1}" '.items as $all | def kind($kind): $all[] | select(.kind == $kind);
        def named($kind; $name): first(kind($kind) | select(.metadata.name == $name)) // error("no \($kind) \($name)");
        def selects($pod): all(.spec.selector | to_entries[]; $pod.metadata.labels[.key] == .value); '"${*: -1}" "$work/objects.json"
}

# spec POD FILTER: runs jq on the specification that the pod was started with.
spec() {
    jq --raw-output --arg ip "${addresses[$1]}" '. as $pod | .spec | .containers[0] as $container | '"$2" "${directories[$1]}/pod.json"
}

# Writes the files of a pod's secrets and config maps, as the kubelet does at a start and after a change.
sync_volumes() {
    local volume mode group file content directory
    while read -r volume mode group file content; do
        base64 --decode <<<"$content" >"$work/file"
        directory=${directories[$1]}/volumes/$volume
        install -D -m "$(printf %o "$mode")" -g "$group" "$work/file" "$directory/..data/$file"
        ln -sf "..data/$file" "$directory"
        chmod 2777 "$directory"
    done < <(objects --argjson spec "$(spec "$1" .)" '$spec.volumes[]
        | "\(.name) \((.secret // .configMap).defaultMode) \($spec.securityContext.fsGroup) " + (
        (.secret // empty | named("Secret"; .secretName).data), (.configMap // empty | named("ConfigMap"; .name)
            | (.data // {} | map_values(@base64)) + .binaryData)
        | to_entries[] | "\(.key) \(.value)")')
}

# Gives a pod a read-only root with its volumes. A claim's directory lasts as long as the claim.
mount_pod() {
    local pod=${directories[$1]} volume path claim source mounts
    mounts=$(spec "$1" '$container.volumeMounts[] | .name as $name
        | "\(.name) \(.mountPath) \($pod.spec.volumes[] | select(.name == $name) | .persistentVolumeClaim.claimName // "")"')
    while read -r _ path _; do
        mkdir -p "$pod/layer$path"
    done <<<"$mounts"
    mount -t overlay -o "lowerdir=$pod/layer:/run/image:/" overlay "$pod/root"
    mount -t proc proc "$pod/root/proc"
    mount --rbind /dev "$pod/root/dev"
    mount --bind /run/hosts "$pod/root/etc/hosts"
    sync_volumes "$1"
    while read -r volume path claim; do
        source=$pod/volumes/$volume
        [ -z "$claim" ] || source=$work/$(objects --arg name "$claim" 'named("PersistentVolumeClaim"; $name).metadata.uid')
        [ -d "$source" ] || install -d -m 2775 -g "$(spec "$1" .securityContext.fsGroup)" "$source"
        mkdir -p "$pod/root$path" # If it is inside another volume.
        if [ -d "$source/..data" ]; then
            mount --bind --read-only "$source" "$pod/root$path"
        else
            mount --bind "$source" "$pod/root$path"
        fi
    done <<<"$mounts"
}

# Gives a pod its address, and the DNS name that a headless service publishes before the pod is ready.
connect_pod() {
    local pod=${directories[$1]} name
    touch "$pod/net" "$pod/uts"
    unshare --net="$pod/net" --uts="$pod/uts" hostname "$1"
    ip link add name "pod$starts" master pods up type veth peer name eth0 netns "$pod/net"
    nsenter --net="$pod/net" ip -batch - <<<"link set lo up
        link set eth0 up
        address add ${addresses[$1]}/24 dev eth0"
    name=$(objects --arg name "$1" 'named("Pod"; $name) as $pod | kind("Service")
        | select(.metadata.name == $pod.spec.subdomain and .spec.clusterIP == "None" and .spec.publishNotReadyAddresses and selects($pod))
        | "\($pod.spec.hostname).\(.metadata.name).\(.metadata.namespace).svc"')
    echo "${addresses[$1]} $name $1" >"$pod/hosts"
    publish_hosts
}

publish_hosts() {
    local pod
    for pod in "${directories[@]}"; do
        cat "$pod/hosts"
    done >"$work/hosts"
    echo '127.0.0.1 localhost' | cat - "$work/hosts" >/run/hosts
}

# The container's variables as a jq object.
variables='($container.env | map({key: .name, value: (.value // {"metadata.name": $pod.metadata.name,
    "status.podIP": $ip, "metadata.labels[\u0027topology.kubernetes.io/zone\u0027]": ""}[.valueFrom.fieldRef.fieldPath])}) | from_entries)'

# enter POD COMMAND...: replaces this shell by a command in the pod. The first variables are the image's.
enter() {
    local pod=${directories[$1]} environment
    mapfile -t environment < <(spec "$1" "$variables"' | to_entries[] | "\(.key)=\(.value)"')
    exec nsenter --net="$pod/net" --uts="$pod/uts" \
        chroot --userspec="$(spec "$1" '.securityContext | "\(.runAsUser):\(.runAsGroup)"')" "$pod/root" env --ignore-environment \
        PATH="/usr/local/bin:/opt/jumpmq/bin:$PATH" JUMPMQ=/usr/local/bin/jumpmq HOME=/var/lib/rabbitmq \
        RABBITMQ_DATA_DIR=/var/lib/rabbitmq XDG_CACHE_HOME=/var/cache LANG=C.UTF-8 \
        JUMPMQ_JAVA_OPTS=-XX:TieredStopAtLevel=1 "${environment[@]}" "${@:2}"
}

# Starts a pod at a new address.
start_pod() {
    local pod=/run/pods/$((++starts)) arguments kind url
    directories[$1]=$pod
    addresses[$1]=10.0.0.$((starts + 1))
    mkdir -p "$pod/root"
    objects --arg name "$1" 'named("Pod"; $name)' >"$pod/pod.json"
    mount_pod "$1"
    connect_pod "$1"
    mapfile -t arguments < <(spec "$1" "$variables"' as $variables | $container.args[] | gsub("\\$\\((?<name>\\w+)\\)"; $variables[.name])')
    enter "$1" docker-entrypoint.sh "${arguments[@]}" &>>"$work/$1.log" &
    processes[$1]=$!
    while read -r kind url; do
        probes[$1/$kind]=$url
    done < <(spec "$1" '("startup", "liveness", "readiness") as $kind | $container["\($kind)Probe"].httpGet as $get
        | "\($kind) http://\($ip):\($container.ports[] | select(.name == $get.port).containerPort)\($get.path)"')
}

# probe POD startup|liveness|readiness
probe() {
    curl --silent --fail --max-time 60 "${probes[$1/$2]}"
}

await_ready() {
    local pod kind
    for pod; do
        for kind in startup liveness readiness; do
            await "the $kind probe of $pod" probe "$pod" $kind
        done
    done
}

# run_pre_stop POD [VARIABLE=VALUE...]
run_pre_stop() (
    mapfile -t hook < <(spec "$1" '$container.lifecycle.preStop.exec.command[]')
    enter "$1" "${@:2}" "${hook[@]}"
)

stop_pods() {
    local pod
    for pod; do
        kill "${processes[$pod]}"
    done
    for pod; do
        wait "${processes[$pod]}" || fail "$pod exited with $? after SIGTERM"
        unset "directories[$pod]" "processes[$pod]"
    done
    publish_hosts
}

# "kubectl exec POD -- COMMAND..." needs a kubelet.
kubectl() {
    if [ "$1" = exec ]; then
        (enter "$2" "${@:4}")
    else
        command kubectl "$@"
    fi
}
