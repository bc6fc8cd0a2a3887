# Gossip Glomers 3a through 3d. Replace the starter's `handle` function with this code.

values = set()


async def handle(message):
    body = message["body"]
    if body["type"] == "broadcast":
        values.add(body["message"])
        reply(message, {"type": "broadcast_ok"})
        for node in node_ids:
            if node != node_id:
                spawn(replicate(node, body["message"]))
    elif body["type"] == "replicate":
        values.add(body["value"])
        reply(message, {"type": "replicate_ok"})
    elif body["type"] == "read":
        reply(message, {"type": "read_ok", "messages": list(values)})
    elif body["type"] == "topology":
        reply(message, {"type": "topology_ok"})


async def replicate(node, value):
    """Sends a value to a node, and retries until the node acknowledges it."""
    while not await rpc(node, {"type": "replicate", "value": value}):
        log(f"{node} timed out, retrying")
