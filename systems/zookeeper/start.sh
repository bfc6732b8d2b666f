# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# On a node: start-zookeeper install DATA NODE ADDRESSES...; start-zookeeper start DATA
set -eu
what=$1 data=$2

if [ "$what" = install ]; then
    echo "${3#n}" >"$data/myid"
    shift 3
    cat >"$data/zoo.cfg" <<END
dataDir=$data
clientPort=2181
tickTime=500
initLimit=60
syncLimit=5
minSessionTimeout=1000
maxSessionTimeout=10000
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=srvr,hash
END
    for setting in ${SETTINGS-}; do
        echo "$setting" >>"$data/zoo.cfg"
    done
    number=0
    for address; do
        number=$((number + 1))
        echo "server.$number=$address:2888:3888" >>"$data/zoo.cfg"
    done
    exit
fi

# The jars of a release that 'binary' names hide those of Debian.
own=/data/opt/binary jars=/usr/share/java
own="$own/lib/*:$own/zookeeper-jute.jar:$own/zookeeper.jar"
exec java -Xmx64m -Xss256k -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
    -cp "$own:$jars/zookeeper.jar:$jars/slf4j-simple.jar" \
    org.apache.zookeeper.server.quorum.QuorumPeerMain "$data/zoo.cfg"
