// Gossip Glomers 4. Replace the starter's `handle` function with this code.

var total, reads float64 // the sum of this node's deltas, and its number of reads

func (n *Node) handle(message Message) {
	switch body := message.Body; body["type"] {
	case "add":
		n.mu.Lock() // Hold the lock during the write, so that an older total can't overwrite it.
		total += body["delta"].(float64)
		n.rpc("seq-kv", Body{"type": "write", "key": n.id, "value": total})
		n.mu.Unlock()
		n.reply(message, Body{"type": "add_ok"})
	case "read":
		n.mu.Lock()
		reads++ // Write a new value first, so that the following reads are not stale.
		n.rpc("seq-kv", Body{"type": "write", "key": "reads-" + n.id, "value": reads})
		n.mu.Unlock()
		sum := 0.0
		for _, node := range n.ids {
			response := n.rpc("seq-kv", Body{"type": "read", "key": node})
			if value, isNumber := response["value"].(float64); isNumber {
				sum += value
			}
		}
		n.reply(message, Body{"type": "read_ok", "value": sum})
	}
}
