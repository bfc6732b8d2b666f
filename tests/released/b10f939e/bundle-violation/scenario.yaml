{
  "id": "shrink",
  "provider": "local",
  "system": {
    "name": "/srv/ordeal/./faulty",
    "env": {
      "BUG": "invent"
    }
  },
  "workload": {
    "name": "register",
    "clients": 1,
    "rate": 40,
    "keys": 1
  },
  "window": "3s",
  "nemesis": {
    "start_after": "0s",
    "budget": {
      "nodes_down": "all"
    },
    "faults": [
      {
        "fault": "pause",
        "at": "300ms",
        "duration": "100ms"
      }
    ]
  }
}