module gneiss/bench/storm_load

go 1.27.0
