# Gossip Glomers 6a through 6c. Replace the starter's `handle` function with this code.

registers = {}


async def handle(message):
    body = message["body"]
    if body["type"] == "txn":
        results = [apply(*operation) for operation in body["txn"]]  # Atomic, because nothing is awaited.
        reply(message, {"type": "txn_ok", "txn": results})
        writes = [operation for operation in results if operation[0] == "w"]
        for node in node_ids:
            if node != node_id and writes:
                spawn(replicate(node, writes))
    elif body["type"] == "replicate":
        for operation in body["writes"]:
            apply(*operation)
        reply(message, {"type": "replicate_ok"})


def apply(kind, key, value):
    if kind == "w":
        registers[key] = value
    return [kind, key, registers.get(key)]


async def replicate(node, writes):
    while not await rpc(node, {"type": "replicate", "writes": writes}):
        pass
