{
  "id": "jobs-none",
  "provider": "local",
  "system": {
    "name": "/srv/ordeal/./mail",
    "env": {
      "BUG": "none"
    }
  },
  "workload": {
    "name": "jobs",
    "clients": 2,
    "rate": 20
  },
  "window": "2s"
}